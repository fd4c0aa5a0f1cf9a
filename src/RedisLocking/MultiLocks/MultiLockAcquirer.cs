using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.MultiLocks;

/// <summary>
/// Acquires multiple locks atomically in one script call. Each lock gets a coordinator, which is the object that tracks the lock's state and its
/// waiters in this process. This class delivers the result of the call to the coordinators, and they create the leases.
/// </summary>
/// <param name="acquireScript">The script.</param>
/// <param name="runner">Sends the script.</param>
/// <param name="table">The table that tracks the locks.</param>
/// <param name="host">The host of their leases.</param>
/// <param name="operationDeadline">The timeout of a call.</param>
/// <param name="session">The key of the session, which the script checks, or null if the locks don't belong to a session.</param>
internal sealed class MultiLockAcquirer(
    RedisScript acquireScript, ScriptRunner runner, LockTable table, LeaseHost host, TimeSpan operationDeadline, RedisKey? session = null)
{
    private readonly RedisKey[] _sessionKeyOrEmpty = session is { } key ? [key] : [];

    public TimeProvider Time => host.Clock.Provider;

    public TimeSpan Now => host.Clock.Now;

    public LockTable Table => table;

    /// <summary>
    /// Acquires all of the locks or none of them. Returns null if the locks must be acquired one at a time instead. That's the case if the server can't
    /// accept their keys in one call, or if this process already has a coordinator for one of them. However, if that coordinator is for the same lock
    /// type and knows that the lock is held, the result is a conflict.
    /// </summary>
    public async ValueTask<MultiLockAttempt?> AcquireAllAsync(IReadOnlyList<RedisLock> locks, CancellationToken cancellationToken)
    {
        var startedAt = Now;
        var participants = new List<Participant>(locks.Count);
        try
        {
            foreach (var redisLock in locks)
            {
                var caller = new Caller(TimeSpan.Zero, OnConflict.ReturnNull, cancellationToken) { StartedAt = startedAt };
                var coordinator = table.TryAddCoordinator(redisLock, caller, out var knownConflict);
                if (coordinator is not null)
                {
                    participants.Add(new Participant(redisLock, coordinator, caller));
                    continue;
                }

                Withdraw(participants);
                return knownConflict is { } conflict ? MultiLockAttempt.Conflict(redisLock.Name, conflict.RetryAfter) : null;
            }
        }
        catch (ObjectDisposedException)
        {
            Withdraw(participants);
            throw;
        }

        MultiLockAttempt? conflictAttempt = null;
        var deadline = startedAt + operationDeadline;
        try
        {
            await runner.OpenAsync(deadline).ConfigureAwait(false);
            if (!CanShareCall(locks))
            {
                Withdraw(participants);
                return null;
            }

            conflictAttempt = await SendAsync(participants, deadline, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            var failure = ServerErrors.ToFailure(error);

            // If the coordinators retried independently, two requests could each acquire one of the locks, and both would fail.
            var continuesInOrder = failure is { MayBeLocal: true, MayHaveRun: false }
                && RequestAcquisition.IsInProgress
                && locks[0].Kind.CanWaitOutOverload(waited: TimeSpan.Zero);
            if (continuesInOrder)
            {
                Withdraw(participants);
                return null;
            }

            foreach (var participant in participants)
                participant.FailAttempt(failure, deadline);
        }

        if (conflictAttempt is not null)
            return conflictAttempt;

        // Either all coordinators have received a grant, or at least one has received a failure. Their callers' tasks report the outcome.
        return await GetOutcomeAsync(participants).ConfigureAwait(false);
    }

    private static bool SpansMultipleSlots(IReadOnlyList<RedisLock> locks)
    {
        var slots = locks.Select(redisLock => KeySpace.GetSlot(redisLock.Name)).Distinct();
        return slots.Skip(1).Any();
    }

    /// <summary>Determines whether the server accepts the keys of all the locks in one call. The connection must be open.</summary>
    private bool CanShareCall(IReadOnlyList<RedisLock> locks)
    {
        if (!runner.IsCluster())
            return true;

        return !runner.Connection.Cluster.NeedsEqualTags && !SpansMultipleSlots(locks);
    }

    /// <summary>Sends the call and delivers the result to each coordinator. Returns the conflict if one of the locks is held.</summary>
    private async Task<MultiLockAttempt?> SendAsync(List<Participant> participants, TimeSpan deadline, CancellationToken cancellationToken)
    {
        var sent = host.Clock.Now;
        var arguments = CreateArguments(participants);
        var call = new RedisCall(acquireScript, isCluster => CreateKeys(participants, isCluster), deadline)
        {
            Extender = new JointExtender(participants, cancellationToken),
        };
        var result = await runner.TryRunAsync(call, arguments).ConfigureAwait(false);
        var reply = (RedisResult[])result.GetReply()!;

        // On success, the reply contains 0 and the first fencing token. Otherwise, it contains the one-based position of the lock that failed and the
        // number of milliseconds after which that lock might be free. A negative second value indicates an error, and the third value is then its
        // message.
        var failedPosition = (int)reply[0];
        var tokenOrTtl = (long)reply[1];
        if (failedPosition == 0)
        {
            for (var index = 0; index < participants.Count; index++)
                participants[index].LockCoordinator.OnGrantedWithOthers(sent, tokenOrTtl + index);
            return null;
        }

        var rejected = participants[failedPosition - 1];
        if (tokenOrTtl < 0)
        {
            rejected.LockCoordinator.OnFailure(ServerErrors.FromScriptError((string)reply[2]!), deadline);
            Withdraw(participants.Where(participant => participant != rejected));
            return null;
        }

        Withdraw(participants);
        var conflict = LockAttempt.Conflict(TimeSpan.FromMilliseconds(tokenOrTtl));
        return MultiLockAttempt.Conflict(rejected.Lock.Name, conflict.RetryAfter);
    }

    private RedisKey[] CreateKeys(List<Participant> participants, bool isCluster) =>
    [
        runner.GetCounterKey(participants[0].Lock.Name, isCluster),
        .. participants.Select(participant => (RedisKey)participant.Lock.Keys.LockBytes),
        .. participants.Select(participant => participant.Lock.Keys.QueueBytes),
        .. _sessionKeyOrEmpty,
    ];

    private RedisValue[] CreateArguments(List<Participant> participants) =>
    [
        LeaseClock.ToMilliseconds(WaitTimes.GetHandoffWindow(host)),
        runner.Keys.WakeChannelPrefix,
        host.StartedAt.ToUnixTimeMilliseconds(),
        .. participants.SelectMany(participant => GetArguments(participant)),
    ];

    private static RedisValue[] GetArguments(Participant participant) =>
        [participant.LockCoordinator.Id, LeaseClock.ToMilliseconds(participant.Lock.Terms.Ttl)];

    /// <summary>
    /// Withdraws from the coordinators because the locks aren't acquired together. A coordinator that other callers have joined in the meantime then
    /// requests its lock separately.
    /// </summary>
    private static void Withdraw(IEnumerable<Participant> participants)
    {
        foreach (var participant in participants)
            participant.LockCoordinator.Withdraw(participant.Caller);
    }

    /// <summary>
    /// Returns the coordinators' leases. If the reply was lost, each coordinator queries the outcome and retries separately, so some can succeed while
    /// others fail or find their lock held. In that case, this method releases the acquired locks, and throws or returns the conflict.
    /// </summary>
    private static async Task<MultiLockAttempt> GetOutcomeAsync(List<Participant> participants)
    {
        var results = participants.ConvertAll(participant => participant.Caller.Task.AsTask());
        ILockLease?[] leases;
        try
        {
            leases = await Task.WhenAll(results).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or OperationCanceledException)
        {
            await ReleaseAcquiredAsync(results).ConfigureAwait(false);
            throw;
        }

        var conflictIndex = Array.IndexOf(leases, null);
        if (conflictIndex < 0)
            return MultiLockAttempt.Acquired(leases!);

        await ReleaseAcquiredAsync(results).ConfigureAwait(false);
        return MultiLockAttempt.Conflict(participants[conflictIndex].Lock.Name, retryAfter: null);
    }

    private static async Task ReleaseAcquiredAsync(List<Task<ILockLease?>> results)
    {
        foreach (var granted in results.Where(result => result is { IsCompletedSuccessfully: true, Result: not null }))
            await LockLease.ReleaseUnusedAsync(granted.Result!).ConfigureAwait(false);
    }

    private sealed record Participant(RedisLock Lock, LockCoordinator LockCoordinator, Caller Caller)
    {
        public void FailAttempt(StoreFailure failure, TimeSpan deadline)
        {
            // A request might keep waiting after the failure, so it must observe its cancellation token from now on.
            if (Caller.IsRequest)
                Caller.Arm(Caller.StartedAt);
            LockCoordinator.OnFailure(failure, deadline);
        }
    }

    /// <summary>Extends the deadline of the shared call if every coordinator allows that.</summary>
    private sealed class JointExtender(List<Participant> participants, CancellationToken cancellationToken) : IDeadlineExtender
    {
        public TimeSpan? ExtendDeadline(TimeSpan originalDeadline)
        {
            if (cancellationToken.IsCancellationRequested)
                return null;

            var deadlines = participants.ConvertAll(participant => participant.LockCoordinator.ExtendDeadline(originalDeadline));
            return deadlines.Contains(null) ? null : deadlines.Min();
        }
    }
}
