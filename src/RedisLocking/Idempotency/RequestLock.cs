using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.Idempotency;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Idempotency;

/// <summary>
/// Represents the mutex of an idempotent request. To save a round trip, the script for its first acquire attempt also reads the request's idempotency
/// records, and starts them if it acquires the lock. Waiting, recovery from a lost reply, renewal and release work as for any other mutex.
/// </summary>
internal sealed class RequestLock(RedisLock mutex, RecordToBegin[] records, ServerScript acquireScript, ScriptRunner runner) : RedisLock(mutex), IFirstAttempt
{
    // In the call to Idempotency/acquire.lua, these keys and arguments precede those of the records.
    private const int FixedKeyCount = 2;
    private const int FixedArgumentCount = 2;
    private const int ArgumentsPerRecord = 2;

    /// <summary>The fencing token from the first attempt, or a value of 0 or less if the lock was held or no reply has arrived.</summary>
    private long _token;
    private AnswerRecord?[]? _firstAttemptRecords;

    protected override IFirstAttempt FirstAttempt => this;

    public void Send(LockCoordinator call) => _ = SendAsync(call);

    /// <summary>Returns the records as of the first attempt, or null if a later call determined the outcome of the acquisition.</summary>
    public AnswerRecord?[]? FindRecords(ILockLease? lease, TimeSpan wait)
    {
        if (lease is not null)
        {
            var wasAcquiredByFirstAttempt = _token == lease.FencingToken.Value;
            return wasAcquiredByFirstAttempt ? _firstAttemptRecords : null;
        }

        var wasRejectedWithoutWaiting = _token <= 0 && wait == TimeSpan.Zero;
        return wasRejectedWithoutWaiting ? _firstAttemptRecords : null;
    }

    private AnswerRecord?[] ReadRecords(RedisResult reply)
    {
        var found = new AnswerRecord?[records.Length];
        for (var index = 0; index < found.Length; index++)
        {
            // The records follow the fencing token. The script returns nil for a record that it has created with that token.
            found[index] = reply[1 + index] is { IsNull: false } existing
                ? RecordFormat.Read(records[index].Name, existing)
                : new AnswerRecord(new FencingToken(_token), records[index].Request, Answer: null) { IsNew = true };
        }

        return found;
    }

    private async Task SendAsync(LockCoordinator call)
    {
        call.Deadline = runner.Clock.Now + Kind.Store.OperationDeadline;
        StoreFailure? failure;
        try
        {
            var scriptCall = new RedisCall(acquireScript, isCluster => PrepareSend(call, isCluster), call.Deadline)
            {
                IsNeeded = call.IsNeeded,
                Extender = call,
            };
            var result = await runner.TryRunAsync(scriptCall, CreateArguments(call)).ConfigureAwait(false);
            failure = result.Failure;
            if (failure is null)
            {
                var reply = result.GetReply();
                _token = (long)reply[0];
                _firstAttemptRecords = ReadRecords(reply);
            }
        }
        catch (Exception error)
        {
            failure = ServerErrors.ToFailure(error);
        }

        if (failure is not null)
        {
            call.OnFailure(failure);
            return;
        }

        // The script issues only one fencing token, regardless of how many the call requested.
        call.OnFewerTokens(1);
        call.OnReply(_token);
    }

    /// <summary>Records the send time of the call and returns its keys. Throws if the server has started using hash slots.</summary>
    private RedisKey[] PrepareSend(BatchedCall call, bool isCluster)
    {
        if (isCluster)
            throw StoreFailure.CreateSlotsChanged();

        var keys = new RedisKey[FixedKeyCount + records.Length];
        keys[0] = runner.GetCounterKey(Name, isCluster: false);
        keys[1] = Keys.LockBytes;
        for (var index = 0; index < records.Length; index++)
            keys[FixedKeyCount + index] = runner.Keys.ForLock(records[index].Name).Response;
        call.OnSending(runner.Clock.Now);
        return keys;
    }

    private RedisValue[] CreateArguments(BatchedCall call)
    {
        var arguments = new RedisValue[FixedArgumentCount + (ArgumentsPerRecord * records.Length)];
        arguments[0] = call.Terms.TtlMilliseconds;
        arguments[1] = call.Id;
        for (var index = 0; index < records.Length; index++)
        {
            var offset = FixedArgumentCount + (ArgumentsPerRecord * index);
            arguments[offset] = records[index].Request;
            arguments[offset + 1] = RecordFormat.ToMilliseconds(records[index].KeepFor);
        }

        return arguments;
    }
}
