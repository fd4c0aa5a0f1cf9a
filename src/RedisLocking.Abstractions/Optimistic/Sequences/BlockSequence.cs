namespace RedisLocking.Optimistic;

/// <summary>
/// Allocates blocks of numbers from the underlying sequence and issues them in this process, so that most calls need no round trip. The first
/// caller that finds the block empty fetches the next block while the other callers wait.
/// </summary>
/// <remarks>
/// A request bypasses the block and goes directly to the underlying sequence if it's at least as large as a whole block, or if a partly used block
/// has too few numbers left. The rest of the block remains available for smaller requests.
/// </remarks>
internal sealed class BlockSequence(ISequence sequence, int blockSize) : ISequence
{
    private readonly Lock _gate = new();
    private SequenceRange _block;
    private int _takenCount;

    // Incremented whenever the block is discarded because the sequence was modified. A fetch that started before then must not store its block.
    private int _discardCount;

    // The fetch in progress, whose result is true if it got a block. All waiting callers are resumed together. If they were resumed one at
    // a time, the last one might find the block empty again.
    private TaskCompletionSource<bool>? _fetch;

    public string Name => sequence.Name;

    public SequenceOptions Options => sequence.Options;

    public ValueTask<SequenceRange> NextAsync(int count = 1, CancellationToken cancellationToken = default)
    {
        if (count >= blockSize)
            return sequence.NextAsync(count, cancellationToken);
        SequenceSteps.ThrowIfMoreThanRange(Options, Name, count);
        cancellationToken.ThrowIfCancellationRequested();
        lock (_gate)
        {
            if (count <= _block.Count - _takenCount)
                return new(Take_NeedsGate(count));
        }

        return FetchOrWaitForBlockAsync(count, cancellationToken);
    }

    public ValueTask<long> PeekAsync(CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            if (_takenCount < _block.Count)
                return new(_block[_takenCount]);
        }

        return sequence.PeekAsync(cancellationToken);
    }

    public async ValueTask SetAsync(long number, CancellationToken cancellationToken = default)
    {
        await sequence.SetAsync(number, cancellationToken).ConfigureAwait(false);
        DiscardBlock();
    }

    public async ValueTask<long> AddAsync(long amount, CancellationToken cancellationToken = default)
    {
        var next = await sequence.AddAsync(amount, cancellationToken).ConfigureAwait(false);
        DiscardBlock();
        return next;
    }

    public ValueTask<bool> TryReturnAsync(SequenceRange numbers, CancellationToken cancellationToken = default)
    {
        lock (_gate)
        {
            // Only the most recently issued numbers can be put back into the block. A cycling sequence is excluded, because equal numbers might
            // belong to different cycles.
            var wereIssuedLast = numbers.Count > 0
                && !_block.Cycles
                && _takenCount >= numbers.Count
                && _block[_takenCount - numbers.Count] == numbers.First
                && _block[_takenCount - 1] == numbers.Last;
            if (wereIssuedLast)
            {
                _takenCount -= numbers.Count;
                return new(true);
            }
        }

        return sequence.TryReturnAsync(numbers, cancellationToken);
    }

    public async ValueTask SetRangeAsync(SequenceOptions range, CancellationToken cancellationToken = default)
    {
        await sequence.SetRangeAsync(range, cancellationToken).ConfigureAwait(false);
        DiscardBlock();
    }

    /// <summary>
    /// Takes the numbers from the next block. If the block has too few numbers left, or the sequence can't supply a whole block, requests
    /// them directly from the underlying sequence.
    /// </summary>
    private async ValueTask<SequenceRange> FetchOrWaitForBlockAsync(int count, CancellationToken cancellationToken)
    {
        while (true)
        {
            TaskCompletionSource<bool>? startedFetch = null;
            Task<bool> fetch;
            int discardCount;
            lock (_gate)
            {
                var remaining = _block.Count - _takenCount;
                if (count <= remaining)
                    return Take_NeedsGate(count);
                // Leave the rest of the block for smaller requests.
                if (remaining > 0)
                    break;
                if (_fetch is null)
                {
                    startedFetch = new(TaskCreationOptions.RunContinuationsAsynchronously);
                    _fetch = startedFetch;
                }

                fetch = _fetch.Task;
                discardCount = _discardCount;
            }

            if (startedFetch is not null)
            {
                var fetched = await FetchAsync(startedFetch, count, discardCount).ConfigureAwait(false);
                if (fetched is { } numbers)
                    return numbers;
            }

            // If this caller's own fetch failed, this await also reports that failure.
            var hasNewBlock = await fetch.WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!hasNewBlock)
                break;
        }

        return await sequence.NextAsync(count, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Fetches a block and returns its first numbers. If no block can be fetched, passes the reason to the waiting callers and returns
    /// null. The fetch can't be canceled, because other callers also wait for it.
    /// </summary>
    private async ValueTask<SequenceRange?> FetchAsync(TaskCompletionSource<bool> fetch, int count, int discardCount)
    {
        try
        {
            var block = await sequence.NextAsync(blockSize).ConfigureAwait(false);
            lock (_gate)
            {
                // If the sequence was modified while this block was being fetched, don't store the block. Its remaining numbers are skipped.
                if (discardCount == _discardCount)
                {
                    _block = block;
                    _takenCount = count;
                }

                _fetch = null;
            }

            fetch.SetResult(true);
            return block.Slice(0, count);
        }
        catch (Exception exception) when (exception is SequenceExhaustedException or ArgumentOutOfRangeException)
        {
            // A nearly exhausted range or a small cycling range can have less than a block left, but still enough for this request.
            ClearFetch();
            fetch.SetResult(false);
        }
        catch (Exception failure)
        {
            ClearFetch();
            fetch.SetException(failure);
        }

        return null;
    }

    private void ClearFetch()
    {
        lock (_gate)
            _fetch = null;
    }

    private SequenceRange Take_NeedsGate(int count)
    {
        var numbers = _block.Slice(_takenCount, count);
        _takenCount += count;
        return numbers;
    }

    private void DiscardBlock()
    {
        lock (_gate)
        {
            _discardCount++;
            _block = default;
            _takenCount = 0;
        }
    }
}
