using RedisLocking.Acquisition;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;

namespace RedisLocking.Sessions;

/// <summary>
/// Represents the lock type of the key that keeps a session alive. That key is a mutex that no other process uses, and it's acquired, renewed, lost
/// and released like any other mutex.
/// </summary>
/// <param name="store">The store for regular mutexes.</param>
/// <param name="services">The services that all lock types share.</param>
/// <param name="onLost">
/// Called once if the session is lost. Runs on a timer, on the client's reader thread, or on the thread that detected the expiration.
/// </param>
internal sealed class SessionKind(LockStore store, AcquisitionServices services, Action<RedisLease> onLost)
    : ScriptedKind(LockKinds.Session, idSuffix: "", store, services)
{
    public override RedisLease CreateLease(LockEntry entry, FencingToken token, int pass) => new SessionLease(entry, token, onLost);

    private sealed class SessionLease(LockEntry entry, FencingToken token, Action<RedisLease> onLost) : RedisLease(entry, token, leaseIndex: 0)
    {
        // The time that is allowed for notifying the holder of one lease, which is about twice what it takes to cancel a Lost token when there are
        // 100,000 of them. It's multiplied by the number of all leases of the provider, because other sessions can be lost at the same time.
        private const long TicksPerLease = 5 * TimeSpan.TicksPerMicrosecond;

        public override TimeSpan LossSignalDuration
        {
            get
            {
                var estimatedTicks = Entry.Host.UnreleasedCount * TicksPerLease;
                var maxTicks = Entry.Ttl.Ticks / 4;
                return TimeSpan.FromTicks(Math.Min(estimatedTicks, maxTicks));
            }
        }

        protected override void OnEnded(bool lost)
        {
            // Notify the holders of the session's locks before the loss is logged.
            if (lost)
                onLost(this);
            base.OnEnded(lost);
        }
    }
}
