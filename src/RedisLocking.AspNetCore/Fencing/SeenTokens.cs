namespace RedisLocking.AspNetCore.Fencing;

/// <summary>
/// Stores the highest fencing token of each resource in memory. When the capacity is exceeded, the resources with the lowest (oldest) tokens are
/// evicted. For an unknown resource, tokens up to the highest evicted token are then rejected, so eviction never lets a stale token through.
/// </summary>
internal sealed class SeenTokens(int most = SeenTokens.MostResources) : IFencingTokenStore
{
    // Uses about 20 MB if resource names have 64 characters.
    private const int MostResources = 100_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, FencingToken> _greatest = new(StringComparer.Ordinal);
    private FencingToken _forgotten;

    public ValueTask<bool> TryAdvanceAsync(string resource, FencingToken token, CancellationToken cancellationToken)
    {
        lock (_gate)
            return ValueTask.FromResult(TryAdvance(resource, token));
    }

    private bool TryAdvance(string resource, FencingToken token)
    {
        var isStale = _greatest.TryGetValue(resource, out var seen) ? token < seen : token <= _forgotten;
        if (isStale)
            return false;

        _greatest[resource] = token;
        if (_greatest.Count > most)
            ForgetOlderHalf();
        return true;
    }

    private void ForgetOlderHalf()
    {
        _forgotten = _greatest.Values.Order().ElementAt(_greatest.Count / 2);
        foreach (var (resource, token) in _greatest)
        {
            if (token <= _forgotten)
                _greatest.Remove(resource);
        }
    }
}
