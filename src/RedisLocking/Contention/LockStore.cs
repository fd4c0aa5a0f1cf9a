using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>Runs the scripts for a family of lock types on one Redis server or Cluster. Failed calls throw <see cref="StoreFailure"/>.</summary>
internal sealed class LockStore : ILockStore
{
    private readonly ScriptRunner _runner;
    private readonly LockScripts _scripts;
    private readonly RedisValue _claim = LeaseClock.Milliseconds(WaitTimes.Claim);
    private readonly RedisValue _queueTtl = LeaseClock.Milliseconds(WaitTimes.QueueTtl);
    private readonly RedisValue _channels;
    private readonly RedisValue _since;
    private readonly RedisKey[] _session;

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
        _channels = runner.Keys.WakeChannels;
        _since = host.StartedAt.ToUnixTimeMilliseconds();
        _session = session is { } key ? [key] : [];
        OperationDeadline = operationDeadline;

        var takesQueue = scripts.AcquireArguments > 2;
        var acquire = new BatchedScript(scripts.Acquire, TakesToken: true, TakesQueue: takesQueue, scripts.AcquireArguments, FillAcquire)
        {
            Session = session,
        };
        var release = new BatchedScript(scripts.Release, TakesToken: true, TakesQueue: true, CommonCount: 2, FillRelease, TakesLeader: scripts.TakesLeader);
        var stay = new BatchedScript(scripts.Stay, TakesToken: true, TakesQueue: true, CommonCount: 2, FillStay, InBackground: true)
        {
            Session = session,
        };
        Acquires = Share(acquire);
        Releases = Share(release);
        Renewals = Share(BatchedScript.ForRenewals(scripts.Renew, scripts.TakesLeader));
        Stays = Share(stay);

        BatchingQueue Share(BatchedScript shared) => new(shared, runner, host.Wheel, host.Metrics, operationDeadline);
    }

    public TimeSpan OperationDeadline { get; }

    public bool WasReached => _runner.Connection.WasConnected;

    public bool KeepsUnansweredGrants => !_runner.Identity.IsReadOutside;

    /// <summary>Gets the prefix of all wake channel names.</summary>
    public RedisValue Channels => _channels;

    public ICallQueue Acquires { get; }

    public ICallQueue Releases { get; }

    public ICallQueue Renewals { get; }

    public ICallQueue Stays { get; }

    /// <summary>Returns the keys of the lock that has the specified main key.</summary>
    public LockKeys KeysOf(string lockKey) => _runner.Keys.OfKey(lockKey);

    public async Task<AskReply> AskAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, bool joins, TimeSpan deadline, bool inFront = false)
    {
        // The script takes 0 to poll, 1 to join at the back, and 2 to join at the front.
        var joinMode = 0;
        if (joins)
            joinMode = inFront ? 2 : 1;

        var reply = await _runner.RunAsync(
            _scripts.Ask,
            cluster => [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster), .. _session],
            [leaseId, LeaseClock.Milliseconds(ttl), tokens, joinMode, _claim, _channels, _queueTtl, _since],
            deadline).ConfigureAwait(false);
        return AskReply.From(reply);
    }

    public async Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline, string[]? otherIds = null) =>
        ExtendReply.From(await _runner.RunAsync(
            _scripts.Extend, cluster => [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster)],
            [leaseId, LeaseClock.Milliseconds(ttl), tokens, .. otherIds ?? []], deadline).ConfigureAwait(false));

    public async Task<bool> LeaveAsync(LockKeys keys, string leaseId) =>
        (long)await RunOnLockAsync(_scripts.Leave, keys, [leaseId, _claim, _channels]).ConfigureAwait(false) == 1;

    public async Task<bool> LeaveAtAsync(LockKeys keys, string leaseId, MinHoldEnd end)
    {
        var remaining = end.MostLeftAt(_runner.Clock.Now);
        RedisValue[] arguments = [leaseId, _claim, _channels, LeaseIdText.Released(leaseId), remaining, end.Token];
        return (long)await RunOnLockAsync(_scripts.LeaveAt, keys, arguments).ConfigureAwait(false) == 1;
    }

    /// <summary>
    /// Converts a lease to a detached lease. Returns its fencing token, or 0 if Redis no longer has the lease. The call is idempotent: a retry
    /// reports the outcome of the first run.
    /// </summary>
    public async Task<long> DetachAsync(LockKeys keys, string leaseId, string idBeforeToken, string kind, TimeSpan ttl, TimeSpan deadline) =>
        (long)await RunAsync(
            _scripts.Detach,
            cluster => _scripts.TakesLeader
                ? [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster), keys.Leader]
                : [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster)],
            [leaseId, idBeforeToken, kind, LeaseClock.Milliseconds(ttl), _channels],
            deadline).ConfigureAwait(false);

    /// <summary>Returns the remaining TTL of a lease in milliseconds, or a negative value if Redis no longer has the lease.</summary>
    public async Task<long> CheckAsync(LockKeys keys, string leaseId) =>
        (long)await RunAsync(_scripts.Check, _ => [keys.LockBytes], [leaseId]).ConfigureAwait(false);

    /// <summary>Force-releases the lock. The header of <c>force.lua</c> describes the reply.</summary>
    public async Task<RedisResult[]> ForceAsync(LockKeys keys, int mostHolders, string leaseId, long serverDeadline, TimeSpan deadline)
    {
        RedisValue[] arguments = [_claim, _channels, _runner.Keys.ForcedChannel, mostHolders, _runner.Connection.Database, leaseId, serverDeadline];
        return (RedisResult[])(await RunOnLockAsync(_scripts.Force, keys, arguments, deadline).ConfigureAwait(false))!;
    }

    /// <summary>Runs a script that is specific to a lock type. The deadline defaults to <see cref="OperationDeadline"/> from now.</summary>
    public Task<RedisResult> RunAsync(RedisScript script, Func<bool, RedisKey[]> keys, RedisValue[] arguments, TimeSpan? deadline = null) =>
        _runner.RunAsync(script, keys, arguments, deadline ?? _runner.Clock.Now + OperationDeadline);

    /// <summary>Runs a script whose keys are the lock, its queue and the fencing token counter.</summary>
    public Task<RedisResult> RunOnLockAsync(RedisScript script, LockKeys keys, RedisValue[] arguments, TimeSpan? deadline = null) =>
        RunAsync(script, cluster => [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster)], arguments, deadline);

    private RedisKey Counter(LockKeys keys, bool cluster) => _runner.CounterOf(keys.Name, cluster);

    private void FillAcquire(BatchedTerms terms, RedisValue[] arguments)
    {
        arguments[0] = terms.Milliseconds;
        arguments[1] = terms.Tokens;
        if (_scripts.AcquireArguments <= 2)
            return;

        arguments[2] = _claim;
        arguments[3] = _channels;
        arguments[4] = _since;
        arguments[5] = _queueTtl;
    }

    private void FillRelease(BatchedTerms terms, RedisValue[] arguments)
    {
        arguments[0] = _claim;
        arguments[1] = _channels;
    }

    private void FillStay(BatchedTerms terms, RedisValue[] arguments)
    {
        arguments[0] = _channels;
        arguments[1] = _queueTtl;
    }
}
