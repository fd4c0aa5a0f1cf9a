using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Idempotency;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Idempotency;

/// <summary>Stores the responses to idempotent requests in the same Redis server as their locks. Each record is in the hash slot of its lock.</summary>
/// <remarks>
/// A <em>record</em> identifies the request that used an idempotency key, and contains its response after that is stored.
/// </remarks>
internal sealed class RedisResponseStore(ScriptRunner runner, LockKind mutexes, TimeSpan? holdOff) : IAnswerStore, ILockingResponseStore
{
    private const int WriterIdBytes = 8;

    private static readonly ServerScript BeginScript = ServerScript.Load("Idempotency/begin.lua");
    private static readonly ServerScript StoreScript = ServerScript.Load("Idempotency/keep.lua");
    private static readonly ServerScript FindScript = ServerScript.Load("Idempotency/find.lua");

    private readonly ServerScript _acquireScript = LoadAcquire(holdOff);
    private readonly ScriptResender _resender = new(runner, mutexes.Store.OperationDeadline);
    private readonly byte[] _writerId = RandomNumberGenerator.GetBytes(WriterIdBytes);

    // The calls that timed out. A retry with the same response continues such a call, so that a slow connection carries no second copy.
    private readonly ConditionalWeakTable<AnswerToKeep, ResentCall> _unconfirmedCalls = [];
    private long _callCount;

    /// <summary>Creates a policy that retries while Redis is unavailable, but not if Redis rejects the call or the provider is being disposed.</summary>
    public static OutageRetry CreateRetry(LeaseHost host, TimeSpan maxOutage) =>
        new(maxOutage, host.Clock.Provider, failure => failure.InnerException is StoreFailure { IsPermanent: false } && !host.IsClosing);

    public async ValueTask<KeyAttempt> TryAcquireAsync(IDistributedLock mutex, RecordToBegin[] records, TimeSpan wait, CancellationToken cancellationToken)
    {
        RequestLock? requestLock = null;
        if (mutex is RedisLock redisMutex && CanUseCombinedScript(redisMutex))
            requestLock = new RequestLock(redisMutex, records, _acquireScript, runner);

        var effectiveLock = requestLock ?? mutex;
        var lease = await effectiveLock.TryAcquireAsync(wait, cancellationToken).ConfigureAwait(false);
        return new KeyAttempt(lease, requestLock?.FindRecords(lease, wait));
    }

    public async ValueTask<AnswerRecord> BeginAsync(
        LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        RedisValue[] arguments = [token.Value, request, RecordFormat.ToMilliseconds(keepFor)];
        var record = await RunAsync(CreateCall(BeginScript, name), name, arguments, cancellationToken).ConfigureAwait(false);
        return record.IsNull ? new AnswerRecord(token, request, Answer: null) { IsNew = true } : RecordFormat.Read(name, record)!;
    }

    public async ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        var record = await RunAsync(CreateCall(FindScript, name), name, [], cancellationToken).ConfigureAwait(false);
        return RecordFormat.Read(name, record);
    }

    public async ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        var keepFor = RecordFormat.ToMilliseconds(answer.KeepFor);
        // A request can store a second response with the same fencing token. The writer ID and the call number let the script ignore a delayed copy of
        // the previous call.
        var callNumber = Interlocked.Increment(ref _callCount);
        RedisValue[] arguments = [answer.Token.Value, answer.Request, keepFor, answer.Answer, _writerId, callNumber];
        _unconfirmedCalls.Remove(answer, out var previousCall);
        var call = previousCall is { IsInFlight: true } ? previousCall : CreateCall(StoreScript, answer.Name);
        try
        {
            var reply = await RunAsync(call, answer.Name, arguments, cancellationToken).ConfigureAwait(false);
            return (long)reply == 1;
        }
        catch (LockUnavailableException)
        {
            _unconfirmedCalls.AddOrUpdate(answer, call);
            throw;
        }
    }

    private static ServerScript LoadAcquire(TimeSpan? holdOff) => ServerScript.LoadGranting(holdOff, "Idempotency/acquire.lua");

    // The combined script acquires the mutex and starts the records in one call. It can't be used in a Cluster, where the records are in different hash
    // slots. It also requires a regular mutex of this provider without ShareHeld, because that option can return a lease that is already held.
    private bool CanUseCombinedScript(RedisLock mutex) => !mutex.SharesHeld && mutex.Kind == mutexes && runner.Connection.Cluster.IsKnownToBeStandalone;

    private ResentCall CreateCall(ServerScript script, LockName name)
    {
        RedisKey[] keys = [runner.Keys.ForLock(name).Response];
        return new ResentCall(_resender, script, _ => keys) { Extender = RequestAcquisition.IsInProgress ? mutexes : null };
    }

    private static async Task<RedisResult> RunAsync(ResentCall call, LockName name, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        try
        {
            return await call.RunAsync(arguments, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(name, $"The stored response for '{name}' could not be read or written: {failure.Message}.", failure);
        }
    }
}
