using System.Globalization;
using System.Reflection;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Sequences;

/// <summary>Represents a call of <c>sequence.lua</c>.</summary>
/// <param name="kind"><see cref="WriteKind"/> or <see cref="ReadKind"/>.</param>
/// <param name="key">The key of the sequence.</param>
/// <param name="command">The operation of the script.</param>
/// <param name="amount">
/// The count of numbers for <c>next</c> and <c>return</c>, the new next number for <c>set</c>, or the distance for <c>add</c>; otherwise, 0.
/// </param>
/// <param name="first">The first of the returned numbers for <c>return</c>; otherwise, 0.</param>
/// <param name="range">The range that the caller specified, or null.</param>
internal sealed class SequenceCall(CallKind kind, StoreKey key, string command, long amount, long first, SequenceOptions? range) : StoreCall(kind, key.Name)
{
    // The values of the script's cycle argument, which also indicates whether the caller specified a range.
    private const int NotCycling = 0;
    private const int Cycling = 1;
    private const int RangeNotSpecified = 2;

    private static readonly ServerScript SequenceScript = ServerScript.LoadFrom(Assembly.GetExecutingAssembly(), "Sequences/sequence.lua");

    public static readonly CallKind WriteKind = new(SequenceScript, hasRevision: false, writes: true);

    public static readonly CallKind ReadKind = new(SequenceScript, hasRevision: false, writes: false);

    public override IReadOnlyList<StoreKey> Keys { get; } = [key];

    public override byte[] Arguments { get; } = EncodeArguments(command, amount, first, range);

    public override MemoryGrowth Growth => Kind.Writes ? new(MemoryGrowth.EstimateForKey(Name)) : default;

    /// <summary>Writes the range that the caller specified, which can be null, in the format that <c>load_sequence</c> expects.</summary>
    public static void AddRange(PartWriter part, SequenceOptions? range)
    {
        var (minimum, maximum, cycleMode) = GetRangeValues(range);
        part.Add(minimum);
        part.Add(maximum);
        part.Add(cycleMode);
    }

    /// <summary>Formats the same values as <see cref="AddRange"/> as a string.</summary>
    public static string FormatRange(SequenceOptions? range)
    {
        var (minimum, maximum, cycleMode) = GetRangeValues(range);
        return string.Create(CultureInfo.InvariantCulture, $"{minimum} {maximum} {cycleMode}");
    }

    /// <summary>Reads the range that the script applied: the stored range of the sequence if it has one.</summary>
    public static SequenceOptions ReadRange(PartReply reply)
    {
        var minimum = reply.ReadNumber();
        var maximum = reply.ReadNumber();
        var cycles = reply.ReadNumber() == 1;
        return SequenceOptions.Range(minimum, maximum, cycles);
    }

    private static (long Minimum, long Maximum, int CycleMode) GetRangeValues(SequenceOptions? range)
    {
        if (range is null)
            return (SequenceOptions.Unbounded.Minimum, SequenceOptions.Unbounded.Maximum, RangeNotSpecified);
        return (range.Minimum, range.Maximum, range.Cycle ? Cycling : NotCycling);
    }

    private static byte[] EncodeArguments(string command, long amount, long first, SequenceOptions? range)
    {
        var part = new PartWriter();
        part.Add(1); // The number of keys.
        part.Add(command);
        part.Add(amount);
        part.Add(first);
        AddRange(part, range);
        return part.ToArray();
    }
}
