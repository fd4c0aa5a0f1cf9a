namespace RedisLocking.Optimistic;

/// <summary>Provides extension methods for <see cref="ISequence"/>.</summary>
public static class SequenceExtensions
{
    private const int MinBlockSize = 2;
    private const int MaxBlockSize = 1_000_000;

    /// <summary>
    /// Returns a sequence that allocates numbers in blocks and issues them in this process, so that most calls need no round trip. No
    /// number is issued twice. However, numbers in different processes aren't issued in request order, and up to one block is skipped
    /// whenever a process exits or the sequence is set.
    /// </summary>
    /// <param name="sequence">The underlying sequence. Reuse the returned object, because each one has a separate block.</param>
    /// <param name="size">The block size, from 2 to 1,000,000. This is the maximum count of numbers that are skipped.</param>
    /// <remarks>
    /// After <c>SetAsync</c>, other processes still issue their remaining blocks.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="size"/> is out of range, or larger than the range of a cycling sequence.</exception>
    public static ISequence InBlocksOf(this ISequence sequence, int size)
    {
        ArgumentNullException.ThrowIfNull(sequence);
        ArgumentOutOfRangeException.ThrowIfLessThan(size, MinBlockSize);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, MaxBlockSize);
        SequenceSteps.ThrowIfMoreThanRange(sequence.Options, sequence.Name, size);
        return new BlockSequence(sequence, size);
    }
}
