using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>The calls that share one script call, with the arrays for their keys and arguments. Batches are reused.</summary>
internal sealed class ScriptBatch
{
    private readonly BatchedScript _shared;
    private readonly BatchedCall[] _calls;
    private readonly RedisKey[]?[] _keys;
    private readonly RedisValue[]?[] _arguments;
    private bool _hasMixedTerms;

    public ScriptBatch(BatchingQueue queue, PendingCalls pending, BatchedScript shared)
    {
        Queue = queue;
        Pending = pending;
        OnAnswered = () => queue.OnAnswered(this);
        _shared = shared;
        _calls = new BatchedCall[shared.MostLocks];
        _keys = new RedisKey[]?[shared.MostLocks + 1];
        _arguments = new RedisValue[]?[shared.MostLocks + 1];
    }

    /// <summary>The queue that sends the batch.</summary>
    public BatchingQueue Queue { get; }

    /// <summary>The calls of the same script.</summary>
    public PendingCalls Pending { get; }

    public int Count { get; private set; }

    /// <summary>The only call. Null if there are several.</summary>
    public BatchedCall? OnlyCall => Count == 1 ? _calls[0] : null;

    /// <summary>The deadline of the first call.</summary>
    public TimeSpan Deadline { get; private set; }

    /// <summary>The answer. Its result is read once.</summary>
    public ConfiguredValueTaskAwaitable<RedisResult>.ConfiguredValueTaskAwaiter Answer { get; set; }

    /// <summary>Called when the batch is answered. Created once, because batches are reused.</summary>
    public Action OnAnswered { get; }

    /// <summary>The batches that were sent at the same time. Null after the answer.</summary>
    public BatchScheduler.Dispatch? Dispatch { get; set; }

    /// <summary>The next batch of the same dispatch.</summary>
    public ScriptBatch? Next { get; set; }

    /// <summary>Whether its calls have failed at their deadline. A later answer is dropped.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Whether the batch was sent. It may wait for a connection before.</summary>
    public bool IsSent { get; set; }

    public RedisKey[] Keys => _keys[Count] ??= new RedisKey[_shared.KeyCount(Count)];

    /// <summary>The arguments, after <see cref="Fill"/>.</summary>
    public RedisValue[] Arguments { get; private set; } = [];

    /// <summary>Appends a list of batches to another one.</summary>
    public static ScriptBatch? Join(ScriptBatch? list, ScriptBatch? after)
    {
        if (list is null)
            return after;
        var last = list;
        while (last.Next is { } next)
            last = next;
        last.Next = after;
        return list;
    }

    /// <summary>Whether the call may share this batch.</summary>
    public bool Takes(BatchedCall call) =>
        Count == 0 || (Count < _shared.MostLocks && (_shared.TakesTtlOfEach || call.Terms == _calls[0].Terms));

    public void Add(BatchedCall call)
    {
        if (Count == 0)
            Deadline = call.Deadline;
        _calls[Count++] = call;
        _hasMixedTerms |= _shared.TakesTtlOfEach && call.Terms != _calls[0].Terms;
    }

    public void Fill(ScriptRunner runner, bool cluster, TimeSpan now)
    {
        var keys = Keys;
        var firstTtl = _shared.ArgumentCount(Count);
        var arguments = Arguments = _hasMixedTerms ? new RedisValue[firstTtl + Count] : _arguments[Count] ??= new RedisValue[firstTtl];
        var firstLock = _shared.TakesToken ? 1 : 0;
        if (_shared.TakesToken)
            keys[0] = runner.CounterOf(_calls[0].Keys.Name, cluster);
        var firstLeader = firstLock + (_shared.TakesQueue ? 2 * Count : Count);
        if (_shared.Session is { } session)
            keys[^1] = session;
        _shared.Common(_calls[0].Terms, arguments);
        for (var index = 0; index < Count; index++)
        {
            var call = _calls[index];
            keys[firstLock + index] = call.Keys.LockBytes;
            if (_shared.TakesQueue)
                keys[firstLock + Count + index] = call.Keys.QueueBytes;
            if (_shared.TakesLeader)
                keys[firstLeader + index] = call.Keys.Leader;
            arguments[_shared.CommonCount + index] = call.Argument;
            if (_hasMixedTerms)
                arguments[firstTtl + index] = call.Terms.Milliseconds;
            call.OnSending(now);
        }
    }

    /// <summary>Whether the answer has the length that this batch expects.</summary>
    public bool IsAnswer(byte[]? replies)
    {
        var (numbers, rest) = Math.DivRem(replies?.Length ?? 0, sizeof(long));
        return (numbers == 1 || numbers == Count) && rest is 0 or sizeof(ushort);
    }

    /// <summary>Passes the answers to the calls. If a call failed, its error is unknown, and <paramref name="sendAlone"/> sends it again.</summary>
    public void Reply(ReadOnlySpan<byte> replies, Action<BatchedCall> sendAlone)
    {
        var forAll = replies.Length < 2 * sizeof(long);
        var hasFewerTokens = replies.Length % sizeof(long) != 0;
        var tokens = hasFewerTokens ? BinaryPrimitives.ReadUInt16BigEndian(replies[^sizeof(ushort)..]) : _calls[0].Terms.Tokens;
        for (var index = 0; index < Count; index++)
        {
            if (hasFewerTokens)
                _calls[index].OnFewerTokens(tokens);

            // A single number is the answer to all calls. For tokens, it is the first, and the others follow it.
            var reply = BinaryPrimitives.ReadInt64BigEndian(forAll ? replies : replies[(index * sizeof(long))..]) + (forAll ? index * tokens : 0);
            if (reply == BatchedScript.Error)
                sendAlone(_calls[index]);
            else
                _calls[index].OnReply(reply);
        }
    }

    public void Fail(StoreFailure failure)
    {
        for (var index = 0; index < Count; index++)
            _calls[index].OnFailure(failure);
    }

    public void Clear()
    {
        Answer = default;
        Next = null;
        IsSent = _hasMixedTerms = false;
        Array.Clear(_calls, 0, Count);
        Count = 0;
    }
}
