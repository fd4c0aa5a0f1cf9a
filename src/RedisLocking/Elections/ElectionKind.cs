using System.Globalization;
using RedisLocking.Contention;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Deadlocks;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Elections;

/// <summary>
/// The lock under an election: a mutex whose grants are leaderships. Each leadership has its own id in Redis, which also
/// marks its proclaimed value. A leadership therefore never passes to another caller inside the process.
/// </summary>
internal class ElectionKind(LockStore store, ContentionServices services) : MutexKind(store, services, KindSuffix.Election, name: LockKinds.Election)
{
    /// <summary>A campaign can wait forever, and has no way to report a conflict.</summary>
    public override DeadlockDetector? Deadlocks => null;

    public override string Description => "an election";

    public override RedisLease NewLease(Hold hold, FencingToken token, int pass)
    {
        hold.MarkPinned();
        return new RedisLeadership(this, hold, token);
    }

    public override async Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl) =>
        (long)await Scripts.RunAsync(ElectionScripts.Pin, _ => [keys.LockBytes, keys.Leader], [leaseId, LeaseClock.Milliseconds(ttl)]).ConfigureAwait(false) == 1;

    /// <summary>Proclaims a value. Returns false if Redis no longer has the hold.</summary>
    /// <exception cref="StoreFailure">Redis did not answer.</exception>
    public Task<bool> ProclaimAsync(Hold hold, FencingToken token, long revision, string value) => ProclaimAsync(hold.Keys, hold.Id, token, hold.Ttl, revision, value);

    /// <summary>Same for a detached lease, with the number that <see cref="NumberAsync"/> returned.</summary>
    /// <exception cref="StoreFailure">Redis did not answer.</exception>
    public async Task<bool> ProclaimAsync(LockKeys keys, string leaseId, FencingToken token, TimeSpan ttl, long revision, string value) =>
        (long)await Scripts.RunAsync(
            ElectionScripts.Proclaim, _ => [keys.LockBytes, keys.Leader], [leaseId, token.Value, revision, value, LeaseClock.Milliseconds(ttl)]).ConfigureAwait(false) == 1;

    /// <summary>
    /// Reserves the number of a proclamation for a detached lease, because any process may proclaim. Returns 0 if Redis
    /// no longer has the lease.
    /// </summary>
    /// <exception cref="StoreFailure">Redis did not answer.</exception>
    public async Task<long> NumberAsync(LockKeys keys, string leaseId, TimeSpan ttl) =>
        (long)await Scripts.RunAsync(ElectionScripts.Number, _ => [keys.LockBytes, keys.Leader], [leaseId, LeaseClock.Milliseconds(ttl)]).ConfigureAwait(false);

    /// <summary>Gets the current leader, or null if there is none.</summary>
    /// <exception cref="StoreFailure">Redis did not answer, or the name is held as another kind of lock.</exception>
    public async Task<Proclamation?> LookAsync(LockKeys keys)
    {
        var told = (RedisResult[])(await Scripts.RunAsync(ElectionScripts.Look, _ => [keys.LockBytes, keys.Leader], []).ConfigureAwait(false))!;
        return told is [var token, var since, var revision, var value]
            ? new Proclamation(new LeaderInfo((string)value!, new FencingToken(Number(token)), DateTimeOffset.FromUnixTimeMilliseconds(Number(since))), Number(revision))
            : null;
    }

    /// <summary>Returns the caller's exception for a failure of <see cref="LookAsync"/>.</summary>
    public static LockUnavailableException LookFailed(LockName name, StoreFailure failure) => failure.OfLock is { } rest
        ? new LockUnavailableException(name, $"Lock '{name}' {rest}.", failure) { IsOtherKind = failure.IsOtherKind }
        : new LockUnavailableException(name, $"The leader of election '{name}' is unknown: {failure.Message}.", failure);

    private static long Number(RedisResult field) => long.Parse((string)field!, CultureInfo.InvariantCulture);
}
