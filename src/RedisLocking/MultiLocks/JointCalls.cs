using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.MultiLocks;

/// <summary>Acquires multiple locks atomically in one script call.</summary>
/// <param name="acquire">The script.</param>
/// <param name="runner">Sends the script.</param>
/// <param name="table">The table that tracks the locks.</param>
/// <param name="host">The host of their leases.</param>
/// <param name="operationDeadline">The timeout of a call.</param>
/// <param name="session">The key of the session, which the script checks, or null if the locks don't belong to a session.</param>
internal sealed class JointCalls(
    RedisScript acquire, ScriptRunner runner, LockTable table, LeaseHost host, TimeSpan operationDeadline, RedisKey? session = null)
{
    private readonly RedisKey[] _session = session is { } key ? [key] : [];

    public TimeProvider Time => host.Clock.Provider;

    public TimeSpan Now => host.Clock.Now;

    public LockTable Table => table;

    /// <summary>
    /// Acquires all of the locks or none of them. Returns null if a single call can't decide, because the locks are in different hash slots or
    /// because this process is already requesting one of them.
    /// </summary>
    public async ValueTask<JointAttempt?> TakeAllAsync(IReadOnlyList<RedisLock> locks)
    {
        var entered = new List<Entry>(locks.Count);
        try
        {
            foreach (var one in locks)
            {
                if (table.TryEnter(one, out var caller, out var taken) is { } coordinator)
                {
                    entered.Add(new Entry(one, coordinator, caller!));
                    continue;
                }

                Withdraw(entered);
                return taken is { } conflict ? JointAttempt.Conflict(one.Name, conflict.RetryAfter) : null;
            }
        }
        catch (ObjectDisposedException)
        {
            Withdraw(entered);
            throw;
        }

        JointAttempt? refused = null;
        var deadline = host.Clock.Now + operationDeadline;
        try
        {
            await runner.OpenAsync(deadline).ConfigureAwait(false);
            if (runner.IsCluster() && (runner.Connection.Cluster.NeedsEqualTags || SpansMultipleSlots(locks)))
            {
                Withdraw(entered);
                return null;
            }

            refused = await SendAsync(entered, deadline).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            var failure = ServerErrors.ToFailure(error);
            foreach (var entry in entered)
                entry.LockCoordinator.OnFailure(failure, deadline);
        }

        return refused ?? JointAttempt.Granted(await LeasesAsync(entered).ConfigureAwait(false));
    }

    private static bool SpansMultipleSlots(IReadOnlyList<RedisLock> locks) =>
        locks.Select(one => KeySpace.SlotOf(one.Name)).Distinct().Skip(1).Any();

    /// <summary>Sends the call and delivers the result to each coordinator. Returns the conflict if one of the locks is held.</summary>
    private async Task<JointAttempt?> SendAsync(List<Entry> entered, TimeSpan deadline)
    {
        var sent = host.Clock.Now;
        var reply = (RedisResult[])(await runner.RunAsync(
            acquire,
            cluster =>
            [
                runner.CounterOf(entered[0].Lock.Name, cluster),
                .. entered.Select(entry => (RedisKey)entry.Lock.Keys.LockBytes),
                .. entered.Select(entry => entry.Lock.Keys.QueueBytes),
                .. _session,
            ],
            [
                LeaseClock.Milliseconds(WaitTimes.Claim),
                runner.Keys.WakeChannels,
                host.StartedAt.ToUnixTimeMilliseconds(),
                .. entered.SelectMany(entry => Arguments(entry)),
            ],
            deadline).ConfigureAwait(false))!;

        // The reply starts with 0 and the first fencing token, or with the one-based position of the lock that failed and its remaining TTL.
        // A negative second value indicates an error.
        var which = (int)reply[0];
        var number = (long)reply[1];
        if (which == 0)
        {
            for (var index = 0; index < entered.Count; index++)
                entered[index].LockCoordinator.OnGrantedWithOthers(sent, number + index);
            return null;
        }

        var refused = entered[which - 1];
        if (number < 0)
        {
            refused.LockCoordinator.OnFailure(ServerErrors.OfLayout((string)reply[2]!), deadline);
            Withdraw(entered.Where(entry => entry != refused));
            return null;
        }

        Withdraw(entered);
        return JointAttempt.Conflict(refused.Lock.Name, LockAttempt.Conflict(TimeSpan.FromMilliseconds(number)).RetryAfter);
    }

    private static RedisValue[] Arguments(Entry entry) => [entry.LockCoordinator.Id, LeaseClock.Milliseconds(entry.Lock.Terms.Ttl)];

    /// <summary>
    /// Withdraws from the coordinators because the locks aren't acquired together. A coordinator that other callers have joined in the meantime then
    /// requests its lock separately.
    /// </summary>
    private static void Withdraw(IEnumerable<Entry> entered)
    {
        foreach (var entry in entered)
            entry.LockCoordinator.Withdraw(entry.Caller);
    }

    /// <summary>
    /// Returns the coordinators' leases. If the reply was lost, each coordinator has queried the outcome, and either all of them
    /// hold their locks or none does.
    /// </summary>
    private static async Task<ILockLease[]> LeasesAsync(List<Entry> entered)
    {
        var answers = entered.ConvertAll(entry => entry.Caller.Task.AsTask());
        try
        {
            var leases = await Task.WhenAll(answers).ConfigureAwait(false);
            if (Array.TrueForAll(leases, lease => lease is not null))
                return leases!;
        }
        catch (LockUnavailableException)
        {
            foreach (var granted in answers.Where(answer => answer is { IsCompletedSuccessfully: true, Result: not null }))
                await LockLease.GiveBackAsync(granted.Result!).ConfigureAwait(false);
            throw;
        }

        throw new InvalidOperationException("A coordinator that was granted its lock has no lease.");
    }

    private sealed record Entry(RedisLock Lock, LockCoordinator LockCoordinator, Caller Caller);
}
