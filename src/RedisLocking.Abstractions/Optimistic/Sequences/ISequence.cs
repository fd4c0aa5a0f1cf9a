namespace RedisLocking.Optimistic;

/// <summary>A sequence of whole numbers. Each number is given to only one caller.</summary>
public interface ISequence
{
    /// <summary>The name of the sequence.</summary>
    string Name { get; }

    /// <summary>The range that was named for this object. It does not apply if none was named and the sequence has one of its own.</summary>
    SequenceOptions Options { get; }

    /// <summary>Takes the next numbers.</summary>
    /// <param name="count">1 or more. For a cycling sequence, at most the number of values in its range.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <returns>Numbers that no other caller has got or will get. A cycling sequence gives them again in its next cycle.</returns>
    /// <exception cref="SequenceExhaustedException">There are not enough numbers left. None was taken.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer. If the numbers may have been taken, they become a gap.</exception>
    ValueTask<SequenceRange> NextAsync(int count = 1, CancellationToken cancellationToken = default);

    /// <summary>
    /// Gets the next number without taking it. One more than the maximum means that the sequence is exhausted. Another
    /// caller may take the number in the meantime.
    /// </summary>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    ValueTask<long> PeekAsync(CancellationToken cancellationToken = default);

    /// <summary>Sets the next number.</summary>
    /// <param name="number">A number within the range. Numbers that were given before are given again.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="number"/> is outside the range.</exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    ValueTask SetAsync(long number, CancellationToken cancellationToken = default);

    /// <summary>
    /// Moves the next number forward or back, even if other callers have taken numbers in the meantime. To return numbers that were not
    /// used, call <see cref="TryReturnAsync"/>.
    /// </summary>
    /// <param name="amount">How far to move. Negative values move back.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <returns>The new next number.</returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// The result would be below the minimum, or more than one above the maximum. Nothing was changed.
    /// </exception>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    ValueTask<long> AddAsync(long amount, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns numbers that were taken and not used, if no later number was taken. They are then given again. Return each
    /// range only once, even if the call fails: the numbers may have come back, and another caller may have taken them.
    /// </summary>
    /// <param name="numbers">The numbers, as <see cref="NextAsync"/> returned them.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <returns>
    /// False if a later number was taken. The numbers then remain a gap. Also false if the sequence cycles, because its next
    /// number does not tell whether later numbers were taken.
    /// </returns>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="NotSupportedException">This kind of sequence does not take numbers back.</exception>
    ValueTask<bool> TryReturnAsync(SequenceRange numbers, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} does not take numbers back.");

    /// <summary>
    /// Stores the range with the sequence. From then on it applies to every caller that names none, and a caller that names
    /// another one gets a <see cref="SequenceRangeException"/>.
    /// </summary>
    /// <param name="range">The range. If the next number is outside, the sequence continues with the minimum, or is exhausted.</param>
    /// <param name="cancellationToken">Checked before the request is sent.</param>
    /// <exception cref="StoreUnavailableException">The store did not answer.</exception>
    /// <exception cref="NotSupportedException">This kind of sequence cannot store a range.</exception>
    ValueTask SetRangeAsync(SequenceOptions range, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot store a range.");
}
