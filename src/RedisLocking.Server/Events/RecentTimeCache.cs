using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Server.Events;

/// <summary>
/// Stores recent timestamps by name, in two generations. The older generation is discarded as a whole, so expired entries never need to be searched for.
/// </summary>
/// <param name="retention">The minimum time for which an entry is retained. It's removed at the second rotation after it was set.</param>
internal sealed class RecentTimeCache(TimeSpan retention)
{
    private Dictionary<string, DateTimeOffset> _previous = new(StringComparer.Ordinal);
    private Dictionary<string, DateTimeOffset> _current = new(StringComparer.Ordinal);
    private DateTimeOffset _currentStart;

    public void Set(string name, DateTimeOffset time) => _current[name] = time;

    public bool Contains(string name) => TryFind(name, out _);

    public bool TryFind(string name, [NotNullWhen(true)] out DateTimeOffset? time)
    {
        var exists = _current.TryGetValue(name, out var found) || _previous.TryGetValue(name, out found);
        time = exists ? found : null;
        return time is not null;
    }

    /// <summary>Discards the older generation if the current one has reached the retention time.</summary>
    public void Rotate(DateTimeOffset now)
    {
        if (now - _currentStart < retention)
            return;
        (_previous, _current) = (_current, _previous);
        _current.Clear();
        _currentStart = now;
    }
}
