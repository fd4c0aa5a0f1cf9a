namespace RedisLocking.Contention;

/// <summary>The fencing tokens that the holds of a <see cref="PermitQueue"/> share. Guarded by its gate.</summary>
/// <remarks>
/// Other processes grant permits at the same time. So a waiter gets only a token that was reserved after it had arrived, which is
/// greater than that of every grant before its request. Inside the queue, each token is greater than the last one. A hold uses only
/// tokens that were reserved after its own grant, by a hold that is at least as old. So Redis still had both of them then.
/// </remarks>
internal struct PermitTokens
{
    // All locks share the tokens that the counter may be ahead of the clock. So a call asks for at most twice as many as the last has served.
    private const int FirstTokens = 64;
    private const int MostTokens = 2048;

    private Block _block;
    private Block _expected;
    private int _used;
    private long _last;

    public readonly bool AreExpected => _expected.Count > 0;

    /// <summary>Whether the token of a grant is still greater than all that waiters have got. If so, it counts as given.</summary>
    public bool TryUse(long token)
    {
        if (token <= _last)
            return false;
        _last = token;
        return true;
    }

    /// <param name="hold">The token with which Redis granted the hold.</param>
    /// <param name="arrival">The number of the waiter.</param>
    /// <param name="token">The waiter's token.</param>
    public bool TryTake(long hold, long arrival, out long token)
    {
        token = _block.First + _used;
        var fits = hold == _block.Source || (_block.Source < hold && hold < token);
        if (_used == _block.Count || arrival > _block.Arrivals || !fits || !TryUse(token))
            return false;
        _used++;
        return true;
    }

    /// <summary>A call for tokens will be sent. Returns how many it asks for.</summary>
    /// <param name="source">The token with which Redis granted the hold that the call names.</param>
    /// <param name="arrivals">The number of the latest waiter.</param>
    /// <param name="waiters">How many wait.</param>
    /// <param name="forLaterWaiters">Whether waiters can use them that have not arrived yet.</param>
    public int Expect(long source, long arrivals, int waiters, bool forLaterWaiters)
    {
        var count = Math.Clamp(2 * _used, Math.Min(waiters, FirstTokens), forLaterWaiters ? MostTokens : Math.Min(waiters, MostTokens));
        _expected = new Block(First: _last, count, source, arrivals);
        return count;
    }

    /// <param name="first">The first of the reserved tokens. 0 if the call has reserved none.</param>
    /// <param name="count">How many there are.</param>
    public void OnFetched(long first, int count)
    {
        // Redis has lost its counter, and its clock is behind. No token would be greater than the last one.
        if (first != 0 && first <= _expected.First)
            _last = 0;
        (_block, _used, _expected) = (first == 0 ? default : _expected with { First = first, Count = count }, 0, default);
    }

    /// <param name="First">The first token. Until the answer, the last token that was given before the call.</param>
    /// <param name="Count">How many there are.</param>
    /// <param name="Source">The token of the hold that has reserved them.</param>
    /// <param name="Arrivals">The number of the latest waiter that may get one.</param>
    private readonly record struct Block(long First, int Count, long Source, long Arrivals);
}
