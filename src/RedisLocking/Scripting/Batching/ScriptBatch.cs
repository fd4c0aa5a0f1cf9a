using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using RedisLocking.Availability;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Represents the requests for individual locks (calls) that are combined into one run of a script, and the arrays for their keys and arguments. The
/// batches that are sent together form a dispatch. Batches are pooled.
/// </summary>
internal sealed class ScriptBatch
{
    private readonly BatchedScript _script;
    private readonly BatchedCall[] _calls;

    // The client needs arrays of the exact length, so one array is cached for each batch size. The index is the number of calls.
    private readonly RedisKey[]?[] _keysByCount;
    private readonly RedisValue[]?[] _argumentsByCount;
    private bool _hasMixedTerms;

    // The result that waits for its delivery, and the execution context of the code that sent the batch.
    private CallResult<byte[]?> _result;
    private ExecutionContext? _context;

    public ScriptBatch(BatchingQueue queue, PendingCalls pending, BatchedScript script)
    {
        Queue = queue;
        Pending = pending;
        OnCompleted = () => queue.OnCompleted(this);
        _script = script;
        _calls = new BatchedCall[script.MaxLocksPerCall];
        _keysByCount = new RedisKey[]?[script.MaxLocksPerCall + 1];
        _argumentsByCount = new RedisValue[]?[script.MaxLocksPerCall + 1];
    }

    /// <summary>Gets the queue that sends the batch.</summary>
    public BatchingQueue Queue { get; }

    /// <summary>Gets the pending calls to the same script.</summary>
    public PendingCalls Pending { get; }

    public int Count { get; private set; }

    /// <summary>Gets the call if the batch has exactly one, and otherwise null.</summary>
    public BatchedCall? OnlyCall => Count == 1 ? _calls[0] : null;

    /// <summary>Gets the keys of the first lock. All locks of a batch are on the same server.</summary>
    public LockKeys FirstLock => _calls[0].Keys;

    /// <summary>Gets the deadline of the first call.</summary>
    public TimeSpan Deadline { get; private set; }

    /// <summary>Gets or sets the awaiter for the reply. Its result can be read only once.</summary>
    public ConfiguredValueTaskAwaitable<CallResult<RedisResult>>.ConfiguredValueTaskAwaiter ReplyAwaiter { get; set; }

    /// <summary>Gets the callback for the reply. The delegate is created once, because batches are pooled.</summary>
    public Action OnCompleted { get; }

    /// <summary>Gets or sets the dispatch that the batch was sent in. Null after its reply was received or it was abandoned.</summary>
    public BatchScheduler.Dispatch? Dispatch { get; set; }

    /// <summary>Gets or sets a value indicating whether the batch was dispatched for a thread that is blocked in a synchronous call.</summary>
    public bool IsSynchronous { get; set; }

    /// <summary>Gets or sets the next batch in the same dispatch.</summary>
    public ScriptBatch? Next { get; set; }

    /// <summary>Gets or sets a value indicating whether the calls have timed out, in which case a late reply is ignored.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether the batch is known to have been sent. A dispatched batch might still be waiting for a connection, and
    /// during an outage, only the <see cref="ScriptRunner"/> knows whether it has sent the batch.
    /// </summary>
    public bool IsSent { get; set; }

    /// <summary>Gets or sets a value indicating whether the client has accepted the batch, so that a call that is sent later can't overtake it.</summary>
    public bool IsAcceptedByClient { get; set; }

    /// <summary>Gets or sets a value indicating whether the result has arrived and is waiting for its delivery.</summary>
    public bool IsReceived { get; set; }

    /// <summary>Gets or sets the failure of a previous attempt that might have run, or null if the batch wasn't resent.</summary>
    public StoreFailure? LostReply { get; set; }

    public RedisKey[] Keys => _keysByCount[Count] ??= new RedisKey[_script.GetKeyCount(Count)];

    /// <summary>Gets the arguments, which are valid after <see cref="Fill"/>.</summary>
    public RedisValue[] Arguments { get; private set; } = [];

    /// <summary>Concatenates two linked lists of batches.</summary>
    public static ScriptBatch? Concat(ScriptBatch? list, ScriptBatch? after)
    {
        if (list is null)
            return after;
        var last = list;
        while (last.Next is { } next)
            last = next;
        last.Next = after;
        return list;
    }

    /// <summary>Determines whether the call can be added to this batch.</summary>
    public bool CanAdd(BatchedCall call)
    {
        if (Count == 0)
            return true;
        if (Count >= _script.MaxLocksPerCall)
            return false;

        // All calls of a batch fail at the deadline of the first one, but Redis might recover before a later deadline.
        if (call.Deadline - Deadline > ServerOutage.ProbeInterval && Queue.HasOutage)
            return false;
        return _script.SupportsMixedTtls || call.Terms == _calls[0].Terms;
    }

    public bool Contains(string leaseId) => _calls.Take(Count).Any(call => call.Id == leaseId);

    /// <summary>Determines whether any call of the batch is still needed.</summary>
    public bool IsNeeded() => _calls.Take(Count).Any(static call => call.IsNeeded());

    /// <summary>
    /// Determines whether a received reply can wait for the thread pool beyond the deadline. It can't if a blocked thread might depend on it while that
    /// thread occupies the pool, or if its callers have left, so that their locks must be removed before the provider is disposed.
    /// </summary>
    public bool CanWaitForDelivery()
    {
        var mayBlockThread = BlockedThread.Current is not null && _calls.Take(Count).Any(static call => call.MayHaveBlockedCaller);
        return !mayBlockThread && IsNeeded();
    }

    public void Add(BatchedCall call)
    {
        if (Count == 0)
            Deadline = call.Deadline;
        var index = Count;
        Count++;
        _calls[index] = call;
        _hasMixedTerms |= _script.SupportsMixedTtls && call.Terms != _calls[0].Terms;
    }

    /// <summary>Fills in <see cref="Keys"/> and <see cref="Arguments"/>, and notifies each call that it's about to be sent.</summary>
    public void Fill(ScriptRunner runner, bool isCluster, TimeSpan now)
    {
        // See BatchedScript for the layout of KEYS and ARGV.
        var firstLockIndex = _script.TakesToken ? 1 : 0;
        var firstQueueIndex = firstLockIndex + Count;
        var firstLeaderIndex = _script.TakesQueue ? firstQueueIndex + Count : firstQueueIndex;
        var firstTtlIndex = _script.GetArgumentCount(Count);

        var keys = Keys;
        var arguments = _hasMixedTerms ? new RedisValue[firstTtlIndex + Count] : GetPooledArguments(length: firstTtlIndex);
        Arguments = arguments;
        if (_script.TakesToken)
            keys[0] = runner.GetCounterKey(_calls[0].Keys.Name, isCluster);
        if (_script.Session is { } session)
            keys[^1] = session;
        _script.FillCommonArguments(_calls[0].Terms, arguments);
        for (var index = 0; index < Count; index++)
        {
            var call = _calls[index];
            keys[firstLockIndex + index] = call.Keys.LockBytes;
            if (_script.TakesQueue)
                keys[firstQueueIndex + index] = call.Keys.QueueBytes;
            if (_script.TakesLeader)
                keys[firstLeaderIndex + index] = call.Keys.Leader;
            arguments[_script.CommonArgumentCount + index] = call.Argument;
            if (_hasMixedTerms)
                arguments[firstTtlIndex + index] = call.Terms.TtlMilliseconds;
            call.OnSending(now);
        }
    }

    /// <summary>
    /// Determines whether the reply has a valid length for this batch: 8 bytes per call or 8 bytes for all calls, optionally followed by 2 bytes
    /// with the number of fencing tokens per lock.
    /// </summary>
    public bool IsValidReply(byte[]? replies)
    {
        var (replyCount, suffixLength) = Math.DivRem(replies?.Length ?? 0, sizeof(long));
        var hasValidCount = replyCount == 1 || replyCount == Count;
        var hasValidSuffix = suffixLength is 0 or sizeof(ushort);
        return hasValidCount && hasValidSuffix;
    }

    /// <summary>Stores a result and the current execution context for <see cref="DeliverStoredResult"/>.</summary>
    public void StoreResult(CallResult<byte[]?> result)
    {
        _result = result;
        _context = ExecutionContext.Capture();
    }

    public void DeliverStoredResult()
    {
        if (_context is null)
            Deliver();
        else
            ExecutionContext.Run(_context, static batch => ((ScriptBatch)batch!).Deliver(), this);
    }

    /// <summary>
    /// Delivers the replies to the calls. The reply to a batch indicates that a call failed but doesn't include its error, so such a call is passed
    /// to <paramref name="sendSeparately"/>, which resends it alone to obtain the error.
    /// </summary>
    public void DeliverReplies(ReadOnlySpan<byte> replies, Action<BatchedCall> sendSeparately)
    {
        var isSharedReply = replies.Length < 2 * sizeof(long);
        var hasFewerTokens = replies.Length % sizeof(long) != 0;
        var tokensPerLock = _calls[0].Terms.TokenCount;
        if (hasFewerTokens)
            tokensPerLock = BinaryPrimitives.ReadUInt16BigEndian(replies[^sizeof(ushort)..]);

        for (var index = 0; index < Count; index++)
        {
            if (hasFewerTokens)
                _calls[index].OnFewerTokens(tokensPerLock);

            // If the script returned a single number, that number applies to all calls. If it's a fencing token, it's the token of the first call,
            // and each following call receives a token that is greater by tokensPerLock.
            var reply = isSharedReply
                ? BinaryPrimitives.ReadInt64BigEndian(replies) + (index * tokensPerLock)
                : BinaryPrimitives.ReadInt64BigEndian(replies[(index * sizeof(long))..]);

            // If a resent release doesn't find its lease, either the previous attempt released it, or it was already lost.
            var isOutcomeUnknown = LostReply is not null && _script.Script.IsRelease && reply <= 0;
            if (isOutcomeUnknown)
                _calls[index].OnFailure(LostReply!);
            else if (reply == BatchedScript.ErrorReply)
                sendSeparately(_calls[index]);
            else
                _calls[index].OnReply(reply);
        }
    }

    public void Fail(StoreFailure failure)
    {
        if (LostReply is not null)
            failure = failure.WithUnknownOutcome();
        for (var index = 0; index < Count; index++)
            _calls[index].OnFailure(failure);
    }

    public void Clear()
    {
        ReplyAwaiter = default;
        Next = null;
        IsSent = false;
        IsAcceptedByClient = false;
        IsReceived = false;
        LostReply = null;
        _hasMixedTerms = false;
        _result = default;
        _context = null;
        Array.Clear(_calls, 0, Count);
        Count = 0;
    }

    private void Deliver() => Queue.DeliverReplies(this, _result);

    private RedisValue[] GetPooledArguments(int length) => _argumentsByCount[Count] ??= new RedisValue[length];
}
