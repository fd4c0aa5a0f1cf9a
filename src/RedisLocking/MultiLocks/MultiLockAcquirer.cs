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
    ServerScript acquireScript, ScriptRunner runner, LockTable table, LeaseHost host, TimeSpan operationDeadline, RedisKey? session = null)
{
    private readonly RedisKey[] _sessionKeyOrEmpty = session is { } key ? [key] : [];

    public TimeProvider Time => host.Clock.Provider;

    public TimeSpan Now => host.Clock.Now;

    public LockTable Table => table;

    /// <summary>Gets whether the server is known to accept the keys of any locks in one call.</summary>
    public bool CanShareAnyCall => runner.Connection.Cluster.IsKnownToBeStandalone;

    /// <summary>
    /// Acquires all of the locks or none of them. Returns null if the locks must be acquired one at a time instead. That's the case if the server can't
    /// accept their keys in one call, or if this process already has a coordinator for one of them. However, if that coordinator is for the same lock
    /// type and knows that the lock is held, the result is a conflict.
    /// </summary>
    public async ValueTask<MultiLockAttempt?> AcquireAllAsync(IReadOnlyList<RedisLock> locks, CancellationToken cancellationToken)
    {
        var participants = AddParticipants(locks, cancellationToken, out var knownConflict);
        if (participants.Count < locks.Count)
        {
            Withdraw(participants);
            if (knownConflict is not { } conflict)
                return null;
            return new MultiLockConflict(locks[participants.Count].Name, conflict.RetryAfter);
        }

        var result = await AcquireAsync(participants, allowsPartial: false, tokenCount: 1, cancellationToken).ConfigureAwait(false);
        if (result is not { } attempt)
            return null;
        if (attempt.Busy is { } busy)
            return new MultiLockConflict(busy.Name, busy.RetryAfter);
        return new AcquiredParts(attempt.Leases);
    }

    /// <summary>
    /// Acquires the locks that precede the first one that is held, or for which this process already has a coordinator. Returns null if the locks must
    /// be acquired one at a time instead.
    /// </summary>
    /// <param name="locks">The locks in acquisition order.</param>
    /// <param name="tokenCount">The number of fencing tokens to reserve for each mutex, so that it can pass to local waiters.</param>
    /// <param name="cancellationToken">A token that cancels the acquisition if the process is overloaded.</param>
    public ValueTask<JointAttempt?> AcquireUntilBusyAsync(IReadOnlyList<RedisLock> locks, int tokenCount, CancellationToken cancellationToken)
    {
        var participants = AddParticipants(locks, cancellationToken, out _);
        if (participants.Count == 0)
            return new(new JointAttempt(Leases: [], Busy: null));
        return AcquireAsync(participants, allowsPartial: true, tokenCount, cancellationToken);
    }

    /// <summary>Adds a coordinator for each lock, and stops at the first lock for which this process already has one.</summary>
    private List<Participant> AddParticipants(IReadOnlyList<RedisLock> locks, CancellationToken cancellationToken, out LockAttempt? knownConflict)
    {
        knownConflict = null;
        var startedAt = Now;
        var participants = new List<Participant>(locks.Count);
        try
        {
            foreach (var redisLock in locks)
            {
                var caller = new Caller(TimeSpan.Zero, OnConflict.ReturnNull, cancellationToken) { StartedAt = startedAt };
                var coordinator = table.TryAddCoordinator(redisLock, caller, out knownConflict);
                if (coordinator is null)
                    break;
                participants.Add(new Participant(redisLock, coordinator, caller));
            }
        }
        catch (ObjectDisposedException)
        {
            Withdraw(participants);
            throw;
        }

        return participants;
    }

    private async ValueTask<JointAttempt?> AcquireAsync(List<Participant> participants, bool allowsPartial, int tokenCount, CancellationToken cancellationToken)
    {
        BusyLock? busy = null;
        var deadline = participants[0].Caller.StartedAt + operationDeadline;
        try
        {
            await runner.OpenAsync(deadline).ConfigureAwait(false);
            if (!CanShareCall(participants))
            {
                Withdraw(participants);
                return null;
            }

            busy = await SendAsync(participants, allowsPartial, tokenCount, deadline, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            var failure = ServerErrors.ToFailure(error);

            // If the coordinators retried independently, two requests could each acquire one of the locks, and both would fail.
            var continuesInOrder = failure is { MayBeLocal: true, MayHaveRun: false }
                && RequestAcquisition.IsInProgress
                && participants[0].Lock.Kind.CanWaitOutOverload(waited: TimeSpan.Zero);
            if (continuesInOrder)
            {
                Withdraw(participants);
                return null;
            }

            foreach (var participant in participants)
                participant.FailAttempt(failure, deadline);
        }

        // Each coordinator has received a grant or a failure, or was withdrawn. Their callers' tasks report the outcome.
        return await GetOutcomeAsync(participants, allowsPartial, busy).ConfigureAwait(false);
    }

    private static bool SpansMultipleSlots(List<Participant> participants)
    {
        var slots = participants.Select(participant => KeySpace.GetSlot(participant.Lock.Name)).Distinct();
        return slots.Skip(1).Any();
    }

    /// <summary>Determines whether the server accepts the keys of all the locks in one call. The connection must be open.</summary>
    private bool CanShareCall(List<Participant> participants)
    {
        if (!runner.IsCluster())
            return true;

        return !runner.Connection.Cluster.NeedsEqualTags && !SpansMultipleSlots(participants);
    }

    /// <summary>Sends the call and delivers the result to each coordinator. Returns the first lock that is unavailable, if any.</summary>
    private async Task<BusyLock?> SendAsync(
        List<Participant> participants, bool allowsPartial, int tokenCount, TimeSpan deadline, CancellationToken cancellationToken)
    {
        var sent = host.Clock.Now;
        var arguments = CreateArguments(participants, allowsPartial, tokenCount);
        var call = new RedisCall(acquireScript, isCluster => CreateKeys(participants, isCluster), deadline)
        {
            Extender = new JointExtender(participants, cancellationToken),
        };
        var result = await runner.TryRunAsync(call, arguments).ConfigureAwait(false);
        var reply = (RedisResult[])result.GetReply()!;

        // The reply starts with the one-based position of the lock that failed, or 0, and the number of milliseconds after which that lock might be
        // free. A negative second value indicates an error, and the third value is then its message.
        var failedPosition = (int)reply[0];
        var holderTtl = (long)reply[1];
        var rejected = failedPosition == 0 ? null : participants[failedPosition - 1];
        if (holderTtl < 0)
        {
            rejected!.LockCoordinator.OnFailure(ServerErrors.FromScriptError((string)reply[2]!), deadline);
            Withdraw(participants.Where(participant => participant != rejected));
            return null;
        }

        var hasWaiters = (int)reply[2] == 1;
        var firstToken = (long)reply[3];
        var tokensPerLock = (int)reply[4];
        var freeCount = rejected is null ? participants.Count : failedPosition - 1;
        var grantedCount = tokensPerLock == 0 ? 0 : freeCount;
        for (var index = 0; index < grantedCount; index++)
            participants[index].LockCoordinator.OnGrantedWithOthers(sent, firstToken + ((long)index * tokensPerLock), tokensPerLock);
        if (rejected is null)
            return null;

        Withdraw(participants.Skip(grantedCount));
        var conflict = LockAttempt.Conflict(TimeSpan.FromMilliseconds(holderTtl));
        return new BusyLock(rejected.Lock.Name, conflict.RetryAfter, hasWaiters);
    }

    private RedisKey[] CreateKeys(List<Participant> participants, bool isCluster) =>
    [
        runner.GetCounterKey(participants[0].Lock.Name, isCluster),
        .. participants.Select(participant => (RedisKey)participant.Lock.Keys.LockBytes),
        .. participants.Select(participant => participant.Lock.Keys.QueueBytes),
        .. _sessionKeyOrEmpty,
    ];

    private RedisValue[] CreateArguments(List<Participant> participants, bool allowsPartial, int tokenCount)
    {
        ReadOnlySpan<RedisValue> common =
        [
            LeaseClock.ToMilliseconds(WaitTimes.GetHandoffWindow(host)),
            runner.Keys.WakeChannelPrefix,
            host.StartedAt.ToUnixTimeMilliseconds(),
            allowsPartial ? 1 : 0,
            tokenCount,
        ];
        var arguments = new RedisValue[common.Length + (2 * participants.Count)];
        common.CopyTo(arguments);
        for (var index = 0; index < participants.Count; index++)
        {
            var position = common.Length + (2 * index);
            arguments[position] = participants[index].LockCoordinator.Id;
            arguments[position + 1] = LeaseClock.ToMilliseconds(participants[index].Lock.Terms.Ttl);
        }

        return arguments;
    }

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
    /// others fail or find their lock held. This method then releases the leases that aren't part of the result.
    /// </summary>
    private static async Task<JointAttempt> GetOutcomeAsync(List<Participant> participants, bool allowsPartial, BusyLock? busy)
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
            return new JointAttempt(leases!, Busy: null);

        var keptCount = allowsPartial ? conflictIndex : 0;
        await ReleaseAcquiredAsync(results.Skip(keptCount)).ConfigureAwait(false);
        busy ??= new BusyLock(participants[conflictIndex].Lock.Name, RetryAfter: null, HasWaiters: false);
        return new JointAttempt(leases[..keptCount]!, busy);
    }

    private static async Task ReleaseAcquiredAsync(IEnumerable<Task<ILockLease?>> results)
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
