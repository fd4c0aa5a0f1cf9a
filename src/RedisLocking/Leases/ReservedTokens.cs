namespace RedisLocking.Leases;

/// <summary>Represents the fencing tokens that are reserved for a lock entry. Each lease of the entry uses one.</summary>
internal struct ReservedTokens(long first, int count)
{
    private readonly long _first = first;
    private readonly ushort _count = (ushort)count;
    private ushort _used;
    private ushort _requested;
    private ushort _pendingRequests;

    public readonly long First => _first;

    public readonly int Remaining => _count - _used;

    public readonly int Used => _used;

    /// <summary>Gets the number of remaining tokens or the number of requested tokens, whichever is greater.</summary>
    public readonly int RemainingOrRequested => Math.Max(Remaining, _requested);

    /// <summary>Gets whether a request for tokens is in flight.</summary>
    public readonly bool HasPendingRequest => _pendingRequests > 0;

    /// <summary>Records a request for <paramref name="count"/> tokens.</summary>
    public void OnRequestSent(int count)
    {
        _requested = (ushort)count;
        _pendingRequests++;
    }

    /// <summary>Records that a request has completed, with or without a reply.</summary>
    public void OnRequestCompleted()
    {
        _pendingRequests--;
        if (_pendingRequests == 0)
            _requested = 0;
    }

    /// <summary>Returns the next token and marks it as used. <see cref="Remaining"/> must be greater than 0.</summary>
    public FencingToken Take()
    {
        var token = _first + _used;
        _used++;
        return new FencingToken(token);
    }
}
