namespace RedisLocking.Contention;

/// <summary>
/// Counts how often a lock has passed between callers of this process, in this turn and the previous one. Estimates from
/// this how many tokens to reserve. Guarded by its owner.
/// </summary>
internal struct TokenEstimator
{
    // A turn of 2 ms uses fewer tokens than this. Fetching tokens during a turn costs a round trip, and separates callers
    // that follow each other through several locks. But all locks share the tokens that the counter may be ahead of the
    // clock (Scripting/token.lua). The number is therefore that of the last turn, and grows only slowly if that was too few.
    private const int MostTokens = 2048;
    private const int MostMoreTokens = 256;

    private int _soFar;
    private int _ofLastTurn;

    /// <summary>Whether the lock passed to a second caller in the last turn. The holds are then short.</summary>
    public readonly bool PassedOnInLastTurn => _ofLastTurn > 1;

    /// <summary>Starts the next turn.</summary>
    public void Begin() => (_ofLastTurn, _soFar) = (_soFar, 0);

    /// <summary>Counts a grant. Returns the number of earlier grants in this turn.</summary>
    public int Next() => _soFar++;

    /// <summary>Estimates how many tokens this turn needs, from the current waiters and the previous turn.</summary>
    public readonly ushort TokensWanted(int here) =>
        (ushort)Math.Clamp(Math.Max(here, Math.Max(Math.Min(_soFar, MostMoreTokens), _ofLastTurn - _soFar)), 1, MostTokens);
}
