using System.Runtime.InteropServices;

namespace RedisLocking.Optimistic;

/// <summary>Represents consecutive numbers from a sequence. In a cycling sequence, the numbers wrap around from the maximum to the minimum.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct SequenceRange
{
    private readonly SequenceOptions _options;

    /// <summary>Initializes a new instance of the <see cref="SequenceRange"/> struct.</summary>
    /// <param name="first">The first number.</param>
    /// <param name="count">The count of numbers, which must be at least 1.</param>
    /// <param name="options">The range of the sequence, which determines where the numbers wrap around.</param>
    public SequenceRange(long first, int count, SequenceOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        First = first;
        Count = count;
        _options = options;
    }

    /// <summary>Gets the first number.</summary>
    public long First { get; }

    /// <summary>Gets the count of numbers.</summary>
    public int Count { get; }

    /// <summary>Gets the last number. In a cycling sequence it may be smaller than the first.</summary>
    public long Last => this[Count - 1];

    /// <summary>Gets a number by its index.</summary>
    /// <param name="index">From 0 to <see cref="Count"/> − 1.</param>
    public long this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfNegative(index);
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(index, Count);
            var number = First + index;
            return number <= _options.Maximum ? number : number - _options.Size;
        }
    }

    /// <summary>Returns all numbers in order.</summary>
    public IEnumerable<long> Numbers()
    {
        for (var index = 0; index < Count; index++)
            yield return this[index];
    }

    /// <summary>Gets a value indicating whether the sequence cycles. The value is false for a default instance.</summary>
    internal bool Cycles => _options is { Cycle: true };

    /// <summary>Returns <paramref name="count"/> consecutive numbers, starting at <paramref name="index"/>.</summary>
    internal SequenceRange Slice(int index, int count) => new(this[index], count, _options);
}
