using System.Globalization;
using RedisLocking.Optimistic;

namespace RedisLocking.Core.Optimistic;

/// <summary>Rules for sequences that all stores share.</summary>
internal static class SequenceSteps
{
    /// <exception cref="ArgumentOutOfRangeException">The sequence can never give so many numbers at once.</exception>
    public static void ThrowIfMoreThanRange(SequenceOptions options, string name, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        if (options.Cycle && count > options.Size)
            throw new ArgumentOutOfRangeException(nameof(count), count, $"The sequence '{name}' has {options.Size} numbers ({options}); a larger request would return some of them twice.");
    }

    /// <exception cref="ArgumentOutOfRangeException">The number is outside the range.</exception>
    public static void ThrowIfOutside(SequenceOptions options, string name, long number)
    {
        if (number < options.Minimum || number > options.Maximum)
            throw new ArgumentOutOfRangeException(nameof(number), number, $"The sequence '{name}' has the range {options}.");
    }

    public static ArgumentOutOfRangeException Outside(SequenceOptions options, string name, long next, long amount) => new(
        nameof(amount), amount,
        string.Create(CultureInfo.InvariantCulture, $"The next number of the sequence '{name}' is {next}, and {amount} would take it {(amount < 0 ? "below its minimum" : "above its maximum")} ({options}). Nothing was changed."));

    /// <exception cref="ArgumentException">No sequence has returned these numbers.</exception>
    public static void ThrowIfNone(SequenceRange numbers)
    {
        if (numbers.Count == 0)
            throw new ArgumentException("These are not the numbers that a sequence has returned.", nameof(numbers));
    }

    /// <summary>The next number after some were taken. Null if there are not enough.</summary>
    public static long? After(SequenceOptions range, long next, int count) =>
        range.Cycle ? (count <= range.Size ? Wrapped(range, next + count) : null) : next + count <= range.Maximum + 1 ? next + count : null;

    /// <summary>Whether these are the last numbers that were taken. A cycling sequence may have taken whole rounds since, so the answer is no.</summary>
    public static bool AreLast(SequenceOptions range, long next, SequenceRange numbers) =>
        !range.Cycle && numbers.First >= range.Minimum && numbers.First + numbers.Count == next;

    /// <summary>The exception if there are not enough numbers.</summary>
    public static Exception TooFew(SequenceOptions range, string name, long next, int count)
    {
        ThrowIfMoreThanRange(range, name, count);
        return new SequenceExhaustedException(name, range.Maximum - next + 1, count, range);
    }

    /// <summary>The next number within the range. If it was set under another range, it may lie outside this one.</summary>
    public static long Within(SequenceOptions range, long next) =>
        range.Cycle && next > range.Maximum ? range.Minimum : Math.Clamp(next, range.Minimum, range.Maximum + 1);

    /// <summary>
    /// The next number. A cycling sequence starts again after its maximum. For others, one above the maximum means that
    /// the sequence is exhausted.
    /// </summary>
    public static long Wrapped(SequenceOptions options, long next) =>
        options.Cycle && next > options.Maximum ? next - options.Size : next;
}
