using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Represents calls of one kind that are sent to Redis in one script call.</summary>
internal sealed class CallBatch
{
    private const int MaxBytes = 64 * 1024;

    // The call number and the TTL of the record precede the arguments of the calls.
    private const int HeaderArgumentCount = 2;

    private readonly List<StoreCall> _calls;
    private int _argumentBytes;

    public CallBatch(StoreCall first, RedisScript script)
    {
        _calls = [first];
        _argumentBytes = first.Arguments.Length;
        Script = script;
    }

    public CallKind Kind => _calls[0].Kind;

    /// <summary>Gets the script of the kind, with or without the flag for undeclared keys.</summary>
    public RedisScript Script { get; }

    public IReadOnlyList<StoreCall> Calls => _calls;

    /// <summary>Gets the earliest deadline of the pending calls, or null if no call is pending.</summary>
    public TimeSpan? NextDeadline => _calls.Min(call => call.IsCompleted ? default(TimeSpan?) : call.Deadline);

    /// <summary>Gets a value indicating whether the meter of any call has <see cref="CallMeter.HasLargeCalls"/>.</summary>
    public bool IsLarge => _calls.Exists(static call => call.Meter is { HasLargeCalls: true });

    /// <summary>Passes the reply task of a sent copy of this batch to the meters of its pending calls.</summary>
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
    /// <param name="number">The number of this script call, or 0 if it isn't deduplicated (see <see cref="CallKind.Writes"/>).</param>
    /// <param name="recordTtl">The time for which its record is retained, in milliseconds.</param>
    public RedisValue[] BuildArguments(RedisValue number, RedisValue recordTtl)
    {
        var arguments = new RedisValue[HeaderArgumentCount + _calls.Count];
        arguments[0] = number;
        arguments[1] = recordTtl;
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

    // The part contains only the number of keys. The script skips such a part, and needs that number to find the keys of the following parts.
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
                : $"The {nameof(RedisStoreOptions.Partition)} has the slot of its name, "
                    + $"so transactions can use only the sequence and the lock with the name '{partition}'.";
            throw new ArgumentException(
                $"'{first.Name}' and '{key.Name}' are in different hash slots of the Cluster, but all keys of a transaction must be in one. {advice}",
                "request");
        }

        return first;
    }
}
