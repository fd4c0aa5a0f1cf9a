using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Contention;

/// <summary>Calls the scripts of a family of locks. The methods throw only <see cref="StoreFailure"/>.</summary>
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
    /// The key of the session, if the store is for a session's leases. The scripts that grant locks check it. Null
    /// without a session.
    /// </param>
    public LockStore(LockScripts scripts, ScriptRunner runner, LeaseHost host, TimeSpan operationDeadline, RedisKey? session = null)
    {
        _runner = runner;
        _scripts = scripts;
        _channels = runner.Keys.WakeChannels;
        _since = host.StartedAt.ToUnixTimeMilliseconds();
        _session = session is { } key ? [key] : [];
        OperationDeadline = operationDeadline;
        Acquires = Share(new BatchedScript(scripts.Acquire, TakesToken: true, TakesQueue: scripts.AcquireArguments > 2, scripts.AcquireArguments, FillAcquire) { Session = session });
        Releases = Share(new BatchedScript(scripts.Release, TakesToken: true, TakesQueue: true, CommonCount: 2, (_, arguments) => (arguments[0], arguments[1]) = (_claim, _channels), TakesLeader: scripts.TakesLeader));
        Renewals = Share(BatchedScript.ForRenewals(scripts.Renew, scripts.TakesLeader));
        Stays = Share(new BatchedScript(scripts.Stay, TakesToken: true, TakesQueue: true, CommonCount: 2, (_, arguments) => (arguments[0], arguments[1]) = (_channels, _queueTtl), InBackground: true) { Session = session });

        BatchingQueue Share(BatchedScript shared) => new(shared, runner, host.Wheel, host.Metrics, operationDeadline);
    }

    public TimeSpan OperationDeadline { get; }

    public bool WasReached => _runner.Connection.WasConnected;

    public bool KeepsUnansweredGrants => !_runner.Identity.IsReadOutside;

    /// <summary>The beginning of the names of all wake channels.</summary>
    public RedisValue Channels => _channels;

    public ICallQueue Acquires { get; }

    public ICallQueue Releases { get; }

    public ICallQueue Renewals { get; }

    public ICallQueue Stays { get; }

    /// <summary>The keys of a lock, found by the key of its value.</summary>
    public LockKeys KeysOf(string lockKey) => _runner.Keys.OfKey(lockKey);

    public async Task<AskReply> AskAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, bool joins, TimeSpan deadline, bool inFront = false) =>
        AskReply.From(await _runner.RunAsync(
            _scripts.Ask, cluster => [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster), .. _session],
            [leaseId, LeaseClock.Milliseconds(ttl), tokens, !joins ? 0 : inFront ? 2 : 1, _claim, _channels, _queueTtl, _since], deadline).ConfigureAwait(false));

    public async Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline, string[]? otherIds = null) =>
        ExtendReply.From(await _runner.RunAsync(
            _scripts.Extend, cluster => [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster)],
            [leaseId, LeaseClock.Milliseconds(ttl), tokens, .. otherIds ?? []], deadline).ConfigureAwait(false));

    public async Task<bool> LeaveAsync(LockKeys keys, string leaseId) =>
        (long)await RunOnLockAsync(_scripts.Leave, keys, [leaseId, _claim, _channels]).ConfigureAwait(false) == 1;

    public async Task<bool> LeaveAtAsync(LockKeys keys, string leaseId, MinHoldEnd end) =>
        (long)await RunOnLockAsync(
            _scripts.LeaveAt, keys, [leaseId, _claim, _channels, LeaseIdText.Released(leaseId), end.MostLeftAt(_runner.Clock.Now), end.Token]).ConfigureAwait(false) == 1;

    /// <summary>
    /// Turns a lease into a detached lease. Returns its token, or 0 if the lease has ended. The call can be repeated, and
    /// then reports the outcome of its first run.
    /// </summary>
    public async Task<long> DetachAsync(LockKeys keys, string leaseId, string idBeforeToken, string kind, TimeSpan ttl, TimeSpan deadline) =>
        (long)await RunAsync(
            _scripts.Detach,
            cluster => _scripts.TakesLeader ? [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster), keys.Leader] : [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster)],
            [leaseId, idBeforeToken, kind, LeaseClock.Milliseconds(ttl), _channels],
            deadline).ConfigureAwait(false);

    /// <summary>The remaining TTL of a lease in milliseconds. Negative if it has ended.</summary>
    public async Task<long> CheckAsync(LockKeys keys, string leaseId) =>
        (long)await RunAsync(_scripts.Check, _ => [keys.LockBytes], [leaseId]).ConfigureAwait(false);

    /// <summary>Takes the lock away from its holders. The script describes the reply.</summary>
    public async Task<RedisResult[]> ForceAsync(LockKeys keys, int mostHolders, string leaseId, long serverDeadline, TimeSpan deadline) =>
        (RedisResult[])(await RunOnLockAsync(_scripts.Force, keys, [_claim, _channels, _runner.Keys.ForcedChannel, mostHolders, _runner.Connection.Database, leaseId, serverDeadline], deadline).ConfigureAwait(false))!;

    /// <summary>Runs a script that only some kinds of locks have, within the timeout of a call.</summary>
    public Task<RedisResult> RunAsync(RedisScript script, Func<bool, RedisKey[]> keys, RedisValue[] arguments, TimeSpan? deadline = null) =>
        _runner.RunAsync(script, keys, arguments, deadline ?? _runner.Clock.Now + OperationDeadline);

    /// <summary>Same, for a script that takes a lock, its queue and the token counter.</summary>
    public Task<RedisResult> RunOnLockAsync(RedisScript script, LockKeys keys, RedisValue[] arguments, TimeSpan? deadline = null) =>
        RunAsync(script, cluster => [keys.LockBytes, keys.QueueBytes, Counter(keys, cluster)], arguments, deadline);

    private RedisKey Counter(LockKeys keys, bool cluster) => _runner.CounterOf(keys.Name, cluster);

    private void FillAcquire(BatchedTerms terms, RedisValue[] arguments)
    {
        (arguments[0], arguments[1]) = (terms.Milliseconds, terms.Tokens);
        if (_scripts.AcquireArguments > 2)
            (arguments[2], arguments[3], arguments[4], arguments[5]) = (_claim, _channels, _since, _queueTtl);
    }
}
