namespace RedisLocking.Optimistic;

/// <summary>Represents a sequence of integers. Each number is issued to only one caller.</summary>
public interface ISequence
{
    /// <summary>Gets the name of the sequence.</summary>
    string Name { get; }

    /// <summary>
    /// Gets the range that was specified for this object. If none was specified and the store has a range for the sequence, the stored
    /// range applies instead.
    /// </summary>
    SequenceOptions Options { get; }

    /// <summary>Allocates the next numbers.</summary>
    /// <param name="count">
    /// The count of numbers to allocate. It must be at least 1, and for a cycling sequence, no greater than the size of the range.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <returns>Numbers that are issued to no other caller. A cycling sequence issues them again in its next cycle.</returns>
    /// <exception cref="SequenceExhaustedException">There aren't enough numbers left. No number was allocated.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond. If the numbers were allocated, they leave a gap.</exception>
    ValueTask<SequenceRange> NextAsync(int count = 1, CancellationToken cancellationToken = default);

    /// <summary>
    /// Gets the next number without allocating it, so another caller might allocate it first. If the sequence is exhausted, the result is
    /// the maximum plus one.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    ValueTask<long> PeekAsync(CancellationToken cancellationToken = default);

    /// <summary>Sets the next number.</summary>
    /// <param name="number">A number within the range. If you move the sequence backward, previously issued numbers are issued again.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="number"/> is outside the range.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    ValueTask SetAsync(long number, CancellationToken cancellationToken = default);

    /// <summary>
    /// Moves the next number forward or backward, even if other callers have allocated numbers in the meantime. To return unused numbers,
    /// call <see cref="TryReturnAsync"/> instead.
    /// </summary>
    /// <param name="amount">The amount to add. A negative value moves the sequence backward.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <returns>The new next number.</returns>
    /// <remarks>
    /// Moving the sequence backward can cause a number to be issued twice.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">
    /// The result would be below the minimum, or more than one above the maximum. Nothing was changed.
    /// </exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    ValueTask<long> AddAsync(long amount, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns unused numbers to the sequence so that they are issued again, provided that no later number was allocated. Don't retry this
    /// call, even if it fails, because the numbers might have been returned and allocated by another caller.
    /// </summary>
    /// <param name="numbers">The numbers, as <see cref="NextAsync"/> returned them.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <returns>
    /// <see langword="true"/> if the numbers were returned; <see langword="false"/> if a later number was allocated, in which case they
    /// leave a gap. The result is also <see langword="false"/> for a cycling sequence, because its next number doesn't indicate whether
    /// later numbers were allocated.
    /// </returns>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    ValueTask<bool> TryReturnAsync(SequenceRange numbers, CancellationToken cancellationToken = default);

    /// <summary>
    /// Stores the range with the sequence. The range then applies to every caller that doesn't specify one, and a caller that specifies a
    /// different range gets a <see cref="SequenceRangeException"/>.
    /// </summary>
    /// <param name="range">The range. If the next number is outside this range, the sequence continues at the minimum or is exhausted.</param>
    /// <param name="cancellationToken">A cancellation token that is checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    ValueTask SetRangeAsync(SequenceOptions range, CancellationToken cancellationToken = default);
}
