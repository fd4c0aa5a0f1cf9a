using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Acquisition;

/// <summary>Runs the scripts for a family of lock types on one Redis server or Cluster. Failed calls throw <see cref="StoreFailure"/>.</summary>
/// <remarks>
/// A <em>family</em> is a set of lock types that share their scripts. A <em>wake channel</em> is the pub/sub channel on which Redis notifies a process that
/// the lock was handed to one of its waiters. The <em>handoff window</em> is the time that the waiter then has to accept the lock.
/// </remarks>
internal sealed class LockStore : ILockStore
{
    // The values of the argument that specifies whether ask.lua adds the ID to the queue.
    private const int PollOnly = 0;
    private const int JoinAtBack = 1;
    private const int JoinAtFront = 2;

    // An acquire script that doesn't use the queue takes only the TTL and the token count.
    private const int ArgumentCountWithoutQueue = 2;

    private readonly ScriptRunner _runner;
    private readonly LockScripts _scripts;
    private readonly BatchingQueue _acquires;
    private readonly RedisValue _handoffWindow;
    private readonly RedisValue _queueTtl = LeaseClock.ToMilliseconds(WaitTimes.QueueTtl);
    private readonly RedisValue _wakeChannelPrefix;
    private readonly RedisValue _providerStartedAt;

    // The session's key, or an empty array if the store isn't for a session's leases.
    private readonly RedisKey[] _sessionKeys;

    /// <param name="scripts">The scripts of the family.</param>
    /// <param name="runner">Sends the scripts.</param>
    /// <param name="host">The clock and the metrics.</param>
    /// <param name="operationDeadline">The timeout of a call.</param>
    /// <param name="session">
    /// The key of the session, which the scripts check before they grant a lock, or null if the store isn't for a session's leases.
    /// </param>
    public LockStore(LockScripts scripts, ScriptRunner runner, LeaseHost host, TimeSpan operationDeadline, RedisKey? session = null)
    {
        _runner = runner;
        _scripts = scripts;
        _handoffWindow = LeaseClock.ToMilliseconds(WaitTimes.GetHandoffWindow(host));
        _wakeChannelPrefix = runner.Keys.WakeChannelPrefix;
        _providerStartedAt = host.StartedAt.ToUnixTimeMilliseconds();
        _sessionKeys = session is { } key ? [key] : [];
        OperationDeadline = operationDeadline;

        var takesQueue = scripts.AcquireArgumentCount > ArgumentCountWithoutQueue;
        var acquire = new BatchedScript(scripts.Acquire, TakesToken: true, TakesQueue: takesQueue, scripts.AcquireArgumentCount, FillAcquire)
        {
            Session = session,
        };
        var release = new BatchedScript(
            scripts.Release, TakesToken: true, TakesQueue: true, CommonArgumentCount: 2, FillRelease, TakesLeader: scripts.TakesLeader);
        var keepAlive = new BatchedScript(scripts.KeepAlive, TakesToken: true, TakesQueue: true, CommonArgumentCount: 2, FillKeepAlive, RunsInBackground: true)
        {
            Session = session,
        };
        _acquires = CreateQueue(acquire);
        Releases = CreateQueue(release with { IsResent = true, SkipsQueueDuringOutage = true });
        Renewals = CreateQueue(BatchedScript.ForRenewals(scripts.Renew, scripts.TakesLeader) with { IsResent = true });
        KeepAlives = CreateQueue(keepAlive);

        BatchingQueue CreateQueue(BatchedScript script) => new(script, runner, host.Wheel, host.Metrics, operationDeadline);
    }

    public TimeSpan OperationDeadline { get; }

    public bool WasNeverReachable => _runner.Connection.WasNeverReachable;

    // If scripts aren't allowed to run INFO, the client verifies the server's identity itself after each acquisition. That check is missing for an
    // acquisition whose reply was lost, so such an acquisition must not be used.
    public bool CanRecoverLostReplies => !_runner.Identity.IsReadByClient;

    /// <summary>Gets the prefix of all wake channel names.</summary>
    public RedisValue WakeChannelPrefix => _wakeChannelPrefix;

    /// <summary>Gets the handoff window in milliseconds.</summary>
    public RedisValue HandoffWindow => _handoffWindow;

    public ICallQueue Acquires => _acquires;

    public ICallQueue Releases { get; }

    public ICallQueue Renewals { get; }

    public ICallQueue KeepAlives { get; }

    /// <summary>Gets the deadline of a call that starts now.</summary>
    private TimeSpan NextDeadline => _runner.Clock.Now + OperationDeadline;

    /// <summary>Returns the keys of the lock that has the specified main key.</summary>
    public LockKeys GetKeys(string lockKey) => _runner.Keys.FromKey(lockKey);

    public void RetryAcquire(BatchedCall call) => _ = _acquires.SendAloneAsync(call);

    public async Task<CallResult<AcquireReply>> PollAsync(PollRequest request)
    {
        var joinMode = PollOnly;
        if (request.JoinsQueue)
            joinMode = request.IsInFront ? JoinAtFront : JoinAtBack;

        var keys = request.Keys;
        var ttl = LeaseClock.ToMilliseconds(request.Ttl);
        RedisValue[] arguments = [request.LeaseId, ttl, request.TokenCount, joinMode, _handoffWindow, _wakeChannelPrefix, _queueTtl, _providerStartedAt];
        var call = new RedisCall(_scripts.Poll, GetScriptKeys, request.Deadline)
        {
            Priority = request.Priority,
            IsNeeded = request.IsNeeded,
            Extender = request.Extender,
        };
        var result = await _runner.TryRunAsync(call, arguments).ConfigureAwait(false);
        return result.Failure is { } failure ? new(failure) : new(AcquireReply.From(result.GetReply()));

        RedisKey[] GetScriptKeys(bool isCluster) => [keys.LockBytes, keys.QueueBytes, GetCounterKey(keys, isCluster), .. _sessionKeys];
    }

    public async Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline, string[]? otherIds = null)
    {
        var reply = await _runner.RunIdempotentAsync(
            _scripts.Extend,
            isCluster => [keys.LockBytes, keys.QueueBytes, GetCounterKey(keys, isCluster)],
            [leaseId, LeaseClock.ToMilliseconds(ttl), tokens, .. otherIds ?? []],
            deadline).ConfigureAwait(false);
        return ExtendReply.From(reply);
    }

    public async Task<bool> LeaveAsync(LockKeys keys, string leaseId)
    {
        var reply = await RunOnLockAsync(_scripts.Leave, keys, [leaseId, _handoffWindow, _wakeChannelPrefix]).ConfigureAwait(false);
        return (long)reply == 1;
    }

    public Task<bool> ReleaseWithMinHoldAsync(LockKeys keys, string leaseId, MinHoldEnd end)
    {
        var deadline = NextDeadline;
        return LostReplyRetry.RunAsync(SendAsync, _runner.Clock, deadline, isAmbiguous: static wasHeld => !wasHeld);

        async Task<bool> SendAsync()
        {
            var remaining = end.GetMaxRemainingMilliseconds(_runner.Clock.Now);
            RedisValue[] arguments = [leaseId, _handoffWindow, _wakeChannelPrefix, LeaseIdText.ToReleasedId(leaseId), remaining, end.Token];
            var reply = await RunOnLockAsync(_scripts.ReleaseWithMinHold, keys, arguments, deadline).ConfigureAwait(false);
            return (long)reply == 1;
        }
    }

    /// <summary>
    /// Converts a lease to a detached lease. Returns its fencing token, or 0 if Redis no longer has the lease. The call is idempotent: a retry
    /// reports the outcome of the first run.
    /// </summary>
    public async Task<long> DetachAsync(LockKeys keys, string leaseId, string idBeforeToken, string idSuffix, TimeSpan ttl, TimeSpan deadline)
    {
        RedisValue[] arguments = [leaseId, idBeforeToken, idSuffix, LeaseClock.ToMilliseconds(ttl), _wakeChannelPrefix];
        var reply = await _runner.RunIdempotentAsync(_scripts.Detach, GetScriptKeys, arguments, deadline).ConfigureAwait(false);
        return (long)reply;

        RedisKey[] GetScriptKeys(bool isCluster)
        {
            if (_scripts.TakesLeader)
                return [keys.LockBytes, keys.QueueBytes, GetCounterKey(keys, isCluster), keys.Leader];
            return [keys.LockBytes, keys.QueueBytes, GetCounterKey(keys, isCluster)];
        }
    }

    /// <summary>Returns the remaining TTL of a lease in milliseconds, or a negative value if Redis no longer has the lease.</summary>
    public async Task<long> CheckAsync(LockKeys keys, string leaseId)
    {
        var reply = await RunIdempotentAsync(_scripts.Check, _ => [keys.LockBytes], [leaseId]).ConfigureAwait(false);
        return (long)reply;
    }

    /// <summary>Force-releases the lock. The header of <c>force.lua</c> describes the reply.</summary>
    public async Task<RedisResult[]> ForceAsync(LockKeys keys, int maxHolders, string leaseId, long serverDeadline, TimeSpan deadline)
    {
        RedisValue[] arguments =
            [_handoffWindow, _wakeChannelPrefix, _runner.Keys.ForcedChannel, maxHolders, _runner.Connection.Database, leaseId, serverDeadline];
        var reply = await RunOnLockAsync(_scripts.Force, keys, arguments, deadline).ConfigureAwait(false);
        return (RedisResult[])reply!;
    }

    /// <inheritdoc cref="ScriptRunner.RunIdempotentAsync"/>
    public Task<RedisResult> RunIdempotentAsync(ServerScript script, Func<bool, RedisKey[]> keys, RedisValue[] arguments) =>
        _runner.RunIdempotentAsync(script, keys, arguments, NextDeadline);

    /// <summary>Runs a script at most once. Its keys are the lock, its queue and the fencing token counter.</summary>
    public Task<RedisResult> RunOnLockAsync(ServerScript script, LockKeys keys, RedisValue[] arguments, TimeSpan? deadline = null) =>
        _runner.RunAsync(script, isCluster => [keys.LockBytes, keys.QueueBytes, GetCounterKey(keys, isCluster)], arguments, deadline ?? NextDeadline);

    private RedisKey GetCounterKey(LockKeys keys, bool isCluster) => _runner.GetCounterKey(keys.Name, isCluster);

    // The Fill methods write the arguments that all calls in a batch share, in the order that the header of the script specifies.
    private void FillAcquire(BatchedTerms terms, RedisValue[] arguments)
    {
        arguments[0] = terms.TtlMilliseconds;
        arguments[1] = terms.TokenCount;
        if (_scripts.AcquireArgumentCount <= ArgumentCountWithoutQueue)
            return;

        arguments[2] = _handoffWindow;
        arguments[3] = _wakeChannelPrefix;
        arguments[4] = _providerStartedAt;
        arguments[5] = _queueTtl;
    }

    private void FillRelease(BatchedTerms terms, RedisValue[] arguments)
    {
        arguments[0] = _handoffWindow;
        arguments[1] = _wakeChannelPrefix;
    }

    private void FillKeepAlive(BatchedTerms terms, RedisValue[] arguments)
    {
        arguments[0] = _wakeChannelPrefix;
        arguments[1] = _queueTtl;
    }
}
