namespace RedisLocking.Contention;

/// <summary>
/// Estimates how many fencing tokens to reserve, based on the number of leases in the current and the previous turn. Guarded by its owner's gate.
/// </summary>
internal struct TokenEstimator
{
    // A turn of 2 ms uses fewer tokens than the maximum. Fetching tokens during a turn costs a round trip, and separates callers that follow each
    // other through multiple locks. However, the counter can be only a limited number of tokens ahead of the clock, and all locks share that
    // allowance (Scripting/token.lua). The estimate is therefore the previous turn's count, and it grows only slowly if that was too few.
    private const int MostTokens = 2048;
    private const int MostMoreTokens = 256;

    private int _soFar;
    private int _ofLastTurn;

    /// <summary>Gets whether the lock passed to a second caller in the previous turn, which indicates short hold times.</summary>
    public readonly bool PassedOnInLastTurn => _ofLastTurn > 1;

    /// <summary>Starts the next turn.</summary>
    public void Begin()
    {
        _ofLastTurn = _soFar;
        _soFar = 0;
    }

    /// <summary>Counts a lease, and returns the number of previous leases in this turn.</summary>
    public int Next() => _soFar++;

    /// <summary>Estimates how many tokens this turn still needs, based on the number of waiters and the previous turn.</summary>
    public readonly ushort TokensWanted(int waiters)
    {
        var growth = Math.Min(_soFar, MostMoreTokens);
        var expected = Math.Max(growth, _ofLastTurn - _soFar);
        return (ushort)Math.Clamp(Math.Max(waiters, expected), 1, MostTokens);
    }
}
