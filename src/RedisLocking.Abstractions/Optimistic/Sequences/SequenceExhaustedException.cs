using System.Globalization;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>The exception that is thrown when a sequence that doesn't cycle has too few numbers left.</summary>
public sealed class SequenceExhaustedException : Exception
{
    /// <summary>Initializes a new instance of the <see cref="SequenceExhaustedException"/> class.</summary>
    /// <param name="name">The name of the sequence.</param>
    /// <param name="left">See <see cref="Left"/>.</param>
    /// <param name="asked">The count of numbers that were requested.</param>
    /// <param name="options">The range of the sequence.</param>
    public SequenceExhaustedException(string name, long left, int asked, SequenceOptions options)
        : base(
            string.Create(
                CultureInfo.InvariantCulture,
                $"The sequence '{Printable.Escape(name)}' ({options}) has {left} numbers left, and {asked} were requested. No number was allocated."))
    {
        Name = name;
        Left = left;
    }

    /// <summary>Gets the name of the sequence.</summary>
    public string Name { get; }

    /// <summary>Gets the count of numbers that are left.</summary>
    public long Left { get; }
}
