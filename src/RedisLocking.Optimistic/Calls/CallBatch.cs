using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Represents store calls of one kind that are sent to Redis in one script call.</summary>
/// <remarks>
/// If the reply is delayed or lost, the batch can be sent again, and each transmission is called a copy. To deduplicate the copies of a write, Redis
/// retains a record of the batch's call number and reply (see <c>record.lua</c>).
/// </remarks>
internal sealed class CallBatch
{
    private const int MaxBytes = 64 * 1024;

    // The call number and the TTL of the deduplication record precede the arguments of the calls.
    private const int HeaderArgumentCount = 2;

    private readonly List<StoreCall> _calls;
    private int _argumentBytes;

    public CallBatch(StoreCall first, ServerScript script)
    {
        _calls = [first];
        _argumentBytes = first.Arguments.Length;
        Script = script;
    }

    public CallKind Kind => _calls[0].Kind;

    /// <summary>Gets the script that executes the calls. It might be the variant that is allowed to access keys that it doesn't declare.</summary>
    public ServerScript Script { get; }

    public IReadOnlyList<StoreCall> Calls => _calls;

    /// <summary>Gets the earliest deadline of the pending calls, or null if no call is pending.</summary>
    public TimeSpan? NextDeadline => _calls.Min(call => call.IsCompleted ? default(TimeSpan?) : call.Deadline);

    /// <summary>Gets a value indicating whether any call or its reply can be large (see <see cref="CallMeter.HasLargeCalls"/>).</summary>
    public bool IsLarge => _calls.Exists(static call => call.Meter is { HasLargeCalls: true });

    /// <summary>Gets or sets a value indicating whether Redis replied, but the reply had to wait for a thread.</summary>
    public bool WasReplyDelayed { get; set; }

    /// <summary>Notifies the meters of the pending calls that a copy of this batch was sent, so that they can track its reply.</summary>
    public void OnSent(Task reply)
    {
        foreach (var call in _calls)
        {
            if (!call.IsCompleted)
                call.Meter?.OnSent(reply);
        }
    }

    public bool TryAdd(StoreCall call)
    {
        if (_calls.Count == Kind.MaxCalls || _argumentBytes + call.Arguments.Length > MaxBytes)
            return false;
        _calls.Add(call);
        _argumentBytes += call.Arguments.Length;
        return true;
    }

    /// <summary>Removes the calls that have already completed. This is allowed only while no copy of the batch might have run.</summary>
    public void RemoveCompleted() => _calls.RemoveAll(call => call.IsCompleted);

    /// <summary>Builds the arguments of the script. A call that has completed keeps its position, but is not sent again.</summary>
    /// <param name="callNumber">The number of this script call, or 0 if it isn't deduplicated (see <see cref="CallKind.Writes"/>).</param>
    /// <param name="recordTtlMilliseconds">The time for which Redis retains the deduplication record, in milliseconds.</param>
    public RedisValue[] BuildArguments(RedisValue callNumber, RedisValue recordTtlMilliseconds)
    {
        var arguments = new RedisValue[HeaderArgumentCount + _calls.Count];
        arguments[0] = callNumber;
        arguments[1] = recordTtlMilliseconds;
        for (var index = 0; index < _calls.Count; index++)
        {
            var call = _calls[index];
            arguments[HeaderArgumentCount + index] = call.IsCompleted ? CreateEmptyPart(call) : call.Arguments;
        }

        return arguments;
    }

    /// <summary>Builds the keys of the script.</summary>
    /// <param name="keys">The key names of the store.</param>
    /// <param name="isCluster">Whether all keys must be in one hash slot.</param>
    /// <param name="lane">The lane of this script call (see <see cref="LanePool"/>), or null if it isn't deduplicated.</param>
    /// <exception cref="ArgumentException">The keys are in multiple hash slots.</exception>
    public RedisKey[] BuildKeys(StoreKeys keys, bool isCluster, string? lane)
    {
        StoreKey? slotKey = isCluster ? GetSlotKeyOrThrow(keys.Partition) : null;

        // The first key is the key of the lane. Without a lane, the script accepts any key in its place.
        var firstKey = lane is null ? _calls[0].Keys[0].Text : keys.GetLaneKey(lane, slotKey);
        var redisKeys = new List<RedisKey> { firstKey };
        if (Kind.HasRevision)
            redisKeys.Add(keys.GetRevisionKey(slotKey));
        foreach (var call in _calls)
        {
            foreach (var key in call.Keys)
                redisKeys.Add(key.Text);
        }

        return [.. redisKeys];
    }

    // Encodes a placeholder for a completed call. The script skips it, but needs its number of keys to find the keys of the following calls.
    private static byte[] CreateEmptyPart(StoreCall call)
    {
        var part = new PartWriter();
        part.Add(call.Keys.Count);
        return part.ToArray();
    }

    // Returns the first key of the batch, after verifying that all keys are in its hash slot.
    private StoreKey GetSlotKeyOrThrow(string? partition)
    {
        var first = _calls[0].Keys[0];
        // An empty tag identifies a range that doesn't map to one hash slot (see StoreKeys.GetRangeKey).
        if (first.Tag.Length == 0)
        {
            throw new ArgumentException(
                "The entries of this call are in different hash slots of the Cluster, but a call can use only one slot. "
                + $"Specify a group or a prefix with a complete {{tag}}, or set {nameof(RedisStoreOptions.Partition)}.",
                "request");
        }

        var slot = first.Slot;
        foreach (var key in _calls.SelectMany(call => call.Keys))
        {
            if (key.Slot == slot)
                continue;
            var advice = partition is null
                ? $"Give the keys the same {{tag}}, or set {nameof(RedisStoreOptions.Partition)}."
                : $"All entries are in the hash slot of the {nameof(RedisStoreOptions.Partition)} name, "
                    + $"so transactions can use only the sequence and the lock with the name '{partition}'.";
            throw new ArgumentException(
                $"'{first.Name}' and '{key.Name}' are in different hash slots of the Cluster, but all keys of a transaction must be in one. {advice}",
                "request");
        }

        return first;
    }
}
