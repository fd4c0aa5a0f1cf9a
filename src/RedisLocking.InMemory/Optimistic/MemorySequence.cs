namespace RedisLocking.Optimistic;

/// <summary>Represents a sequence of an <see cref="InMemoryVersionedStore"/>.</summary>
/// <param name="name">The name of the sequence.</param>
/// <param name="requestedRange">The range that the application specified, or null.</param>
/// <param name="sequences">The table that stores the next number and the range of every sequence.</param>
/// <param name="gate">The lock that guards the store's state.</param>
internal sealed class MemorySequence(string name, SequenceOptions? requestedRange, MemorySequenceTable sequences, Lock gate) : ISequence
{
    public string Name => name;

    public SequenceOptions Options => requestedRange ?? SequenceOptions.Unbounded;

    public ValueTask<SequenceRange> NextAsync(int count = 1, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        SequenceSteps.ThrowIfMoreThanRange(Options, name, count);
        lock (gate)
        {
            var (first, range) = sequences.Find(name, requestedRange);
            var next = SequenceSteps.Advance(range, first, count) ?? throw SequenceSteps.CreateExhaustedException(range, name, first, count);
            sequences.Set(name, next);
            return new(new SequenceRange(first, count, range));
        }
    }

    public ValueTask<long> PeekAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (gate)
            return new(sequences.Find(name, requestedRange).Next);
    }

    public ValueTask SetAsync(long number, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (gate)
        {
            SequenceSteps.ThrowIfOutside(sequences.Find(name, requestedRange).Range, name, number);
            sequences.Set(name, number);
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask<long> AddAsync(long amount, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (gate)
        {
            var (next, range) = sequences.Find(name, requestedRange);

            // Compare the amount instead of the sum, which could overflow. Maximum + 1 is allowed, because it follows the last number.
            var isOutOfRange = amount < range.Minimum - next || amount > range.Maximum + 1 - next;
            if (isOutOfRange)
                throw SequenceSteps.CreateOutOfRangeException(range, name, next, amount);
            var newNext = SequenceSteps.Wrap(range, next + amount);
            sequences.Set(name, newNext);
            return new(newNext);
        }
    }

    public ValueTask<bool> TryReturnAsync(SequenceRange returned, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        SequenceSteps.ThrowIfEmpty(returned);
        lock (gate)
        {
            var (next, range) = sequences.Find(name, requestedRange);
            if (!SequenceSteps.AreLastAllocated(range, next, returned))
                return new(false);
            sequences.Set(name, returned.First);
            return new(true);
        }
    }

    public ValueTask SetRangeAsync(SequenceOptions range, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        ArgumentNullException.ThrowIfNull(range);
        lock (gate)
            sequences.SetRange(name, range);
        return ValueTask.CompletedTask;
    }
}
