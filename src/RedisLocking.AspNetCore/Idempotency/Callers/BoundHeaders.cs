using System.Collections.Concurrent;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Determines which headers the handler of an endpoint binds, to a parameter or to a property of a model.</summary>
internal sealed class BoundHeaders(HandlerInput[] inputs)
{
    // Clients choose the names, so the cache must be limited.
    private const int MaxCachedNames = 256;

    // Searching the properties of a model uses reflection, which is too slow for each header of each request.
    private readonly ConcurrentDictionary<string, bool> _cache = new(StringComparer.OrdinalIgnoreCase);

    public bool Contains(string name)
    {
        if (_cache.TryGetValue(name, out var isBound))
            return isBound;

        isBound = inputs.Any(input => input.Find("header", name) is not null);
        if (_cache.Count < MaxCachedNames)
            _cache[name] = isBound;
        return isBound;
    }
}
