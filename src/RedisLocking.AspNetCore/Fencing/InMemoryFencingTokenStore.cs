namespace RedisLocking.AspNetCore.Fencing;

/// <summary>
/// Stores the highest fencing token of each resource in memory. When the capacity is exceeded, the resources with the lowest (oldest) tokens are
/// evicted. For an unknown resource, tokens up to the highest evicted token are then rejected, so eviction never lets a stale token through.
/// </summary>
internal sealed class InMemoryFencingTokenStore(int capacity = InMemoryFencingTokenStore.DefaultCapacity) : IFencingTokenStore
{
    // Uses about 20 MB if resource names have 64 characters.
    private const int DefaultCapacity = 100_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, FencingToken> _highestTokens = new(StringComparer.Ordinal);
    private FencingToken _highestEvictedToken;

    public ValueTask<bool> TryAdvanceAsync(string resource, FencingToken token, CancellationToken cancellationToken)
    {
        lock (_gate)
            return ValueTask.FromResult(TryAdvance_NeedsGate(resource, token));
    }

    private bool TryAdvance_NeedsGate(string resource, FencingToken token)
    {
        var isStale = _highestTokens.TryGetValue(resource, out var highestToken) ? token < highestToken : token <= _highestEvictedToken;
        if (isStale)
            return false;

        _highestTokens[resource] = token;
        if (_highestTokens.Count > capacity)
            EvictOlderHalf_NeedsGate();
        return true;
    }

    private void EvictOlderHalf_NeedsGate()
    {
        _highestEvictedToken = _highestTokens.Values.Order().ElementAt(_highestTokens.Count / 2);
        foreach (var (resource, token) in _highestTokens)
        {
            if (token <= _highestEvictedToken)
                _highestTokens.Remove(resource);
        }
    }
}
