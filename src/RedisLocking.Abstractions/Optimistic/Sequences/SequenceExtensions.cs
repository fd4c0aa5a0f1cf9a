using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>Takes numbers in blocks, so that most calls need no round trip.</summary>
public static class SequenceExtensions
{
    /// <summary>
    /// Takes a block of numbers at once and gives them out in this process, without a round trip for each. No number is
    /// given twice. In return, the numbers of two processes are not in the order of their requests, and up to one block
    /// becomes a gap whenever a process ends or the sequence is set.
    /// </summary>
    /// <param name="sequence">The sequence. Keep and reuse the result, because each result has its own block.</param>
    /// <param name="size">The size of a block: 2 to 1,000,000. At most this many numbers are lost.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="size"/> is out of range, or larger than the range of a cycling sequence.</exception>
    public static ISequence InBlocksOf(this ISequence sequence, int size)
    {
        ArgumentNullException.ThrowIfNull(sequence);
        ArgumentOutOfRangeException.ThrowIfLessThan(size, 2);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, 1_000_000);
        SequenceSteps.ThrowIfMoreThanRange(sequence.Options, sequence.Name, size);
        return new BlockSequence(sequence, size);
    }
}
