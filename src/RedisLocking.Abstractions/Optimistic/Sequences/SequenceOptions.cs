using System.Globalization;

namespace RedisLocking.Optimistic;

/// <summary>Represents the range of a sequence.</summary>
public sealed record SequenceOptions
{
    /// <summary>Gets the range from 1 to 2^53 − 1, which is effectively unbounded.</summary>
    public static SequenceOptions Unbounded { get; } = Range(1, StoreLimits.MaxNumber);

    private SequenceOptions(long minimum, long maximum, bool cycle)
    {
        Minimum = minimum;
        Maximum = maximum;
        Cycle = cycle;
    }

    /// <summary>Gets the first number.</summary>
    public long Minimum { get; }

    /// <summary>Gets the last number.</summary>
    public long Maximum { get; }

    /// <summary>
    /// Gets a value indicating whether the sequence restarts at the minimum after the maximum. If false, the sequence is exhausted after
    /// the maximum.
    /// </summary>
    public bool Cycle { get; }

    /// <summary>Gets the count of numbers in the range.</summary>
    public long Size => Maximum - Minimum + 1;

    /// <summary>Creates a range.</summary>
    /// <param name="minimum">The first number, 0 or more.</param>
    /// <param name="maximum">The last number, at most 2^53 − 1.</param>
    /// <param name="cycle">Whether the sequence restarts at the minimum after the maximum.</param>
    /// <exception cref="ArgumentOutOfRangeException">
    /// <paramref name="minimum"/> is below 0, or <paramref name="maximum"/> is below the minimum or above 2^53 − 1.
    /// </exception>
    public static SequenceOptions Range(long minimum, long maximum, bool cycle = false)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(minimum);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(maximum, StoreLimits.MaxNumber);
        ArgumentOutOfRangeException.ThrowIfLessThan(maximum, minimum);
        return new SequenceOptions(minimum, maximum, cycle);
    }

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Minimum} to {Maximum}{(Cycle ? ", cycling" : "")}");
}
