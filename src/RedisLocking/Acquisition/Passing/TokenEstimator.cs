namespace RedisLocking.Acquisition;

/// <summary>
/// Estimates how many fencing tokens to reserve, based on the number of leases in the current and the previous turn. A <see cref="Turn"/> is the period in
/// which this process keeps a lock in Redis and passes it between local callers. Guarded by its owner's gate.
/// </summary>
internal struct TokenEstimator
{
    // Reserving too few tokens costs an extra round trip during the turn, and that delay also separates callers that acquire the same locks in sequence.
    // Reserving too many is costly too: the token counter must stay close to the server's clock (see Scripting/token.lua), which limits how many tokens
    // all locks together can reserve in advance. The estimate is therefore the previous turn's lease count, and it grows only slowly if that was too low.
    // MaxTokens exceeds the number of leases in a turn of 2 ms.
    private const int MaxTokens = 2048;
    private const int MaxExtraTokens = 256;

    private int _currentTurnLeases;
    private int _previousTurnLeases;

    /// <summary>Gets whether the lock passed to a second caller in the previous turn, which indicates short hold times.</summary>
    public readonly bool PassedOnInLastTurn => _previousTurnLeases > 1;

    /// <summary>Starts the next turn.</summary>
    public void StartTurn()
    {
        _previousTurnLeases = _currentTurnLeases;
        _currentTurnLeases = 0;
    }

    /// <summary>Counts a lease, and returns the number of previous leases in this turn.</summary>
    public int CountLease() => _currentTurnLeases++;

    /// <summary>Estimates how many tokens this turn still needs, based on the number of waiters and the previous turn.</summary>
    public readonly ushort Estimate(int waiters)
    {
        var growth = Math.Min(_currentTurnLeases, MaxExtraTokens);
        var remainingIfLikePreviousTurn = _previousTurnLeases - _currentTurnLeases;
        var expected = Math.Max(growth, remainingIfLikePreviousTurn);
        return (ushort)Math.Clamp(Math.Max(waiters, expected), 1, MaxTokens);
    }
}
