using System.Globalization;
using RedisLocking.Acquisition;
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
/// Represents the lock type of an election, which is a mutex whose holder is the leader. The leader publishes a value for observers, which is called
/// proclaiming. Redis associates that value with the lease ID, so each leadership needs its own ID. Unlike a regular mutex, the lock is therefore
/// never passed directly to another caller in the same process.
/// </summary>
internal class ElectionKind(LockStore store, AcquisitionServices services) : MutexKind(store, services, KindSuffix.Election, name: LockKinds.Election)
{
    /// <summary>Gets null, which disables deadlock detection, because a campaign can wait indefinitely and has no way to report a conflict.</summary>
    public override DeadlockDetector? Deadlocks => null;

    public override string Description => "an election";

    public override RedisLease CreateLease(LockEntry entry, FencingToken token, int pass)
    {
        // Pinning prevents the entry from passing to another candidate in this process.
        entry.MarkPinned();
        return new RedisLeadership(this, entry, token);
    }

    public override async Task<bool> PinAsync(LockKeys keys, string leaseId, TimeSpan ttl)
    {
        RedisValue[] arguments = [leaseId, LeaseClock.ToMilliseconds(ttl)];
        var reply = await ScriptStore.RunIdempotentAsync(ElectionScripts.Pin, _ => [keys.LockBytes, keys.Leader], arguments).ConfigureAwait(false);
        return (long)reply == 1;
    }

    /// <summary>Proclaims a value. Returns false if Redis no longer has the lock entry.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    public Task<bool> ProclaimAsync(LockEntry entry, FencingToken token, long revision, string value) =>
        ProclaimAsync(entry.Keys, entry.Id, token, entry.Ttl, revision, value);

    /// <summary>
    /// Proclaims a value for a lease ID. Returns false if Redis no longer has the lease. Redis retains the value with the highest
    /// <paramref name="revision"/>, regardless of the order in which calls arrive.
    /// </summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    public async Task<bool> ProclaimAsync(LockKeys keys, string leaseId, FencingToken token, TimeSpan ttl, long revision, string value)
    {
        RedisValue[] arguments = [leaseId, token.Value, revision, value, LeaseClock.ToMilliseconds(ttl)];
        var reply = await ScriptStore.RunIdempotentAsync(ElectionScripts.Proclaim, _ => [keys.LockBytes, keys.Leader], arguments).ConfigureAwait(false);
        return (long)reply == 1;
    }

    /// <summary>
    /// Reserves the next revision for a detached lease. Redis assigns it, because multiple processes can have the lease's handle and proclaim values.
    /// Returns 0 if Redis no longer has the lease.
    /// </summary>
    /// <exception cref="StoreFailure">Redis didn't respond.</exception>
    public async Task<long> ReserveRevisionAsync(LockKeys keys, string leaseId, TimeSpan ttl)
    {
        RedisValue[] arguments = [leaseId, LeaseClock.ToMilliseconds(ttl)];
        var reply = await ScriptStore.RunIdempotentAsync(ElectionScripts.ReserveRevision, _ => [keys.LockBytes, keys.Leader], arguments).ConfigureAwait(false);
        return (long)reply;
    }

    /// <summary>Returns the current leader, or null if there's none.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond, or the name is in use for a different lock type.</exception>
    public async Task<Proclamation?> ReadLeaderAsync(LockKeys keys)
    {
        var result = await ScriptStore.RunIdempotentAsync(ElectionScripts.ReadLeader, _ => [keys.LockBytes, keys.Leader], []).ConfigureAwait(false);
        var reply = (RedisResult[])result!;
        if (reply is not [var token, var since, var revision, var value])
            return null;

        var fencingToken = new FencingToken(ParseInt64(token));
        var leaderSince = DateTimeOffset.FromUnixTimeMilliseconds(ParseInt64(since));
        var leader = new LeaderInfo((string)value!, fencingToken, leaderSince);
        return new Proclamation(leader, ParseInt64(revision));
    }

    /// <summary>Creates the exception that a caller receives if <see cref="ReadLeaderAsync"/> fails.</summary>
    public static LockUnavailableException CreateReadException(LockName name, StoreFailure failure)
    {
        if (failure.LockProblem is { } problem)
            return new LockUnavailableException(name, $"Lock '{name}' {problem}.", failure) { IsOtherKind = failure.IsOtherKind };

        return new LockUnavailableException(name, $"The leader of election '{name}' is unknown: {failure.Message}.", failure);
    }

    private static long ParseInt64(RedisResult field) => long.Parse((string)field!, CultureInfo.InvariantCulture);
}
