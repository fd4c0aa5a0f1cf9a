using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>Defines the rules for sequences that all stores share.</summary>
internal static class SequenceSteps
{
    /// <exception cref="ArgumentOutOfRangeException">The count is less than 1, or exceeds the size of a cycling range.</exception>
    public static void ThrowIfMoreThanRange(SequenceOptions options, string name, int count)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        if (options.Cycle && count > options.Size)
        {
            throw new ArgumentOutOfRangeException(
                nameof(count), count, $"The sequence '{name}' has {options.Size} numbers ({options}); a larger request would return some of them twice.");
        }
    }

    /// <exception cref="ArgumentOutOfRangeException">The number is outside the range.</exception>
    public static void ThrowIfOutside(SequenceOptions options, string name, long number)
    {
        if (number < options.Minimum || number > options.Maximum)
            throw new ArgumentOutOfRangeException(nameof(number), number, $"The sequence '{name}' has the range {options}.");
    }

    public static ArgumentOutOfRangeException CreateOutOfRangeException(SequenceOptions options, string name, long next, long amount)
    {
        var exceededLimit = amount < 0 ? "below its minimum" : "above its maximum";
        var message = string.Create(
            CultureInfo.InvariantCulture,
            $"The next number of the sequence '{name}' is {next}, "
            + $"and adding {amount} would move it {exceededLimit} ({options}). Nothing was changed.");
        return new ArgumentOutOfRangeException(nameof(amount), amount, message);
    }

    /// <exception cref="ArgumentException">The range is empty, so it wasn't returned by a sequence.</exception>
    public static void ThrowIfEmpty(SequenceRange numbers)
    {
        if (numbers.Count == 0)
            throw new ArgumentException("The range is empty. Pass a range that NextAsync returned.", nameof(numbers));
    }

    /// <summary>Returns the next number after an allocation, or null if there aren't enough numbers.</summary>
    public static long? Advance(SequenceOptions options, long next, int count)
    {
        if (options.Cycle)
            return count <= options.Size ? Wrap(options, next + count) : null;
        return next + count <= options.Maximum + 1 ? next + count : null;
    }

    /// <summary>
    /// Determines whether these are the most recently allocated numbers. The result is always false for a cycling sequence, which might
    /// have completed whole cycles since.
    /// </summary>
    public static bool AreLastAllocated(SequenceOptions options, long next, SequenceRange numbers) =>
        !options.Cycle && numbers.First >= options.Minimum && numbers.First + numbers.Count == next;

    /// <summary>Creates the exception for a sequence that doesn't have enough numbers left.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The count is less than 1, or exceeds the size of a cycling range.</exception>
    public static Exception CreateExhaustedException(SequenceOptions options, string name, long next, int count)
    {
        ThrowIfMoreThanRange(options, name, count);
        return new SequenceExhaustedException(name, options.Maximum - next + 1, count, options);
    }

    /// <summary>Moves the next number into the range. It can be outside the range if it was set while a different range applied.</summary>
    public static long ClampToRange(SequenceOptions options, long next) =>
        options.Cycle && next > options.Maximum ? options.Minimum : Math.Clamp(next, options.Minimum, options.Maximum + 1);

    /// <summary>
    /// Wraps the next number of a cycling sequence around to the minimum. For other sequences, the number is unchanged, and the maximum
    /// plus one means that the sequence is exhausted.
    /// </summary>
    public static long Wrap(SequenceOptions options, long next) =>
        options.Cycle && next > options.Maximum ? next - options.Size : next;
}
