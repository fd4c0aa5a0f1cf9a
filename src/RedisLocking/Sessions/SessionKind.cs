using RedisLocking.Contention;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;

namespace RedisLocking.Sessions;

/// <summary>
/// The lock of the session itself. It is a mutex on a key that no other process uses, and is taken, renewed, lost and
/// released like any other.
/// </summary>
/// <param name="store">The store of ordinary mutexes.</param>
/// <param name="services">The services that all kinds of locks share.</param>
/// <param name="onLost">Called once if the session is lost: on a timer, on the client's reader thread, or on the thread that checked the clock.</param>
internal sealed class SessionKind(LockStore store, ContentionServices services, Action<RedisLease> onLost) : ScriptedKind(LockKinds.Session, "", store, services)
{
    public override RedisLease NewLease(Hold hold, FencingToken token, int pass) => new SessionLease(hold, token, onLost);

    private sealed class SessionLease(Hold hold, FencingToken token, Action<RedisLease> onLost) : RedisLease(hold, token, pass: 0)
    {
        // About twice the time that one token of 100,000 takes. Other sessions of the provider may be lost at the same moment.
        private const long TicksForEachLease = 5 * TimeSpan.TicksPerMicrosecond;

        public override TimeSpan TimeToSignal => TimeSpan.FromTicks(Math.Min(Hold.Host.Unreleased * TicksForEachLease, Hold.Ttl.Ticks / 4));

        protected override void OnEnded(bool lost)
        {
            // The holders of its locks must not wait for the log.
            if (lost)
                onLost(this);
            base.OnEnded(lost);
        }
    }
}
