namespace RedisLocking.Acquisition;

/// <summary>Manages the fencing tokens that the lock entries of a <see cref="PermitQueue"/> share. Guarded by the queue's gate.</summary>
/// <remarks>
/// <para>
/// A <em>lock entry</em> is one acquisition of the lock in Redis, which consecutive leases in this process can share. Waiters are numbered in the order in
/// which they arrive.
/// </para>
/// <para>Other processes acquire permits concurrently, so the following rules determine whether a reserved token can be used:</para>
/// <list type="bullet">
/// <item>
/// The token was reserved after the waiter arrived. It's then greater than the token of every acquisition that preceded the waiter's request. A writer is
/// exempt from this rule, because no other caller acquires the lock while a writer holds it.
/// </item>
/// <item>The token is greater than the previous token that this queue gave to a waiter.</item>
/// <item>
/// The token was reserved after the lock entry was acquired, either by that entry or by an older one. This implies that Redis still had both entries
/// at that time.
/// </item>
/// </list>
/// </remarks>
internal struct PermitTokens
{
    // The token counter in Redis must stay close to the server's clock (see Scripting/token.lua), which limits how many tokens all locks together can
    // reserve in advance. Beyond an initial block, a request therefore reserves at most twice as many tokens as were used from the previous block.
    private const int InitialTokens = 64;
    private const int MaxTokens = 2048;

    private Block _block;
    private Block _requestedBlock;
    private int _usedCount;
    private long _lastUsedToken;

    public readonly bool HasPendingRequest => _requestedBlock.Count > 0;

    /// <summary>
    /// Marks the fencing token of an acquisition as used if it's greater than every token that a waiter has received. Otherwise, returns false.
    /// </summary>
    public bool TryUse(long token)
    {
        if (token <= _lastUsedToken)
            return false;
        _lastUsedToken = token;
        return true;
    }

    /// <summary>Takes the next reserved token, if it's valid for the specified lock entry and waiter.</summary>
    /// <param name="entryToken">The fencing token with which Redis granted the entry.</param>
    /// <param name="arrival">The waiter's arrival number.</param>
    /// <param name="token">The token for the waiter.</param>
    public bool TryTake(long entryToken, long arrival, out long token)
    {
        token = _block.First + _usedCount;
        var isExhausted = _usedCount == _block.Count;
        var isValidForWaiter = arrival <= _block.LatestArrival;
        var isReservedByEntry = entryToken == _block.Source;
        var isReservedByOlderEntry = _block.Source < entryToken;
        var isValidForEntry = isReservedByEntry || (isReservedByOlderEntry && entryToken < token);
        if (isExhausted || !isValidForWaiter || !isValidForEntry)
            return false;
        if (!TryUse(token))
            return false;

        _usedCount++;
        return true;
    }

    /// <summary>Records that a token request is about to be sent, and returns the number of tokens to request.</summary>
    /// <param name="source">The fencing token with which Redis granted the entry that sends the request.</param>
    /// <param name="latestArrival">The arrival number of the latest waiter.</param>
    /// <param name="waiters">The number of waiters.</param>
    /// <param name="forLaterWaiters">Whether waiters that haven't arrived yet can use the tokens.</param>
    public int BeginRequest(long source, long latestArrival, int waiters, bool forLaterWaiters)
    {
        var minCount = Math.Min(waiters, InitialTokens);
        var maxCount = forLaterWaiters ? MaxTokens : Math.Min(waiters, MaxTokens);
        var count = Math.Clamp(2 * _usedCount, minCount, maxCount);
        _requestedBlock = new Block(First: _lastUsedToken, count, source, latestArrival);
        return count;
    }

    /// <summary>Replaces the current block with the result of the pending request.</summary>
    /// <param name="first">The first reserved token, or 0 if the request reserved none.</param>
    /// <param name="count">The number of reserved tokens.</param>
    public void OnFetched(long first, int count)
    {
        var hasReservedTokens = first != 0;

        // If Redis has lost its counter and its clock is behind, no new token would be greater than the last used one, so forget that token.
        var hasCounterRegressed = hasReservedTokens && first <= _requestedBlock.First;
        if (hasCounterRegressed)
            _lastUsedToken = 0;

        if (hasReservedTokens)
            _block = _requestedBlock with { First = first, Count = count };
        else
            _block = default;
        _usedCount = 0;
        _requestedBlock = default;
    }

    /// <summary>Represents a range of consecutive fencing tokens that one request reserves.</summary>
    /// <param name="First">The first token. While the request is pending, the last token that was used before it was sent.</param>
    /// <param name="Count">The number of tokens.</param>
    /// <param name="Source">The fencing token of the lock entry that reserved the block.</param>
    /// <param name="LatestArrival">The arrival number of the latest waiter that can receive a token from the block.</param>
    private readonly record struct Block(long First, int Count, long Source, long LatestArrival);
}
