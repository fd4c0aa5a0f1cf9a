using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>
/// The exception that is thrown when a call specifies a range that differs from the stored range of the sequence. Nothing was changed.
/// </summary>
public sealed class SequenceRangeException : InvalidOperationException
{
    /// <summary>Initializes a new instance of the <see cref="SequenceRangeException"/> class.</summary>
    /// <param name="name">The name of the sequence.</param>
    /// <param name="range">See <see cref="Range"/>.</param>
    public SequenceRangeException(string name, SequenceOptions range)
        : base(
            $"The sequence '{Printable.Escape(name)}' has the range {range} in the store, but this call specifies a different range. Nothing was changed. "
            + $"Omit the range, or change the stored range with {nameof(ISequence.SetRangeAsync)}.")
    {
        Name = name;
        Range = range;
    }

    /// <summary>Gets the name of the sequence.</summary>
    public string Name { get; }

    /// <summary>Gets the range that the store has for the sequence.</summary>
    public SequenceOptions Range { get; }
}
