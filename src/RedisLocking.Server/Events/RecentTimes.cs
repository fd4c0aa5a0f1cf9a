using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.Server.Events;

/// <summary>
/// Stores recent timestamps by name, in two generations. The older generation is discarded as a whole, so expired entries never need to be searched for.
/// </summary>
/// <param name="least">The minimum time for which an entry is retained. It's removed at the second rotation after it was set.</param>
internal sealed class RecentTimes(TimeSpan least)
{
    private Dictionary<string, DateTimeOffset> _before = new(StringComparer.Ordinal);
    private Dictionary<string, DateTimeOffset> _now = new(StringComparer.Ordinal);
    private DateTimeOffset _began;

    public void Note(string name, DateTimeOffset at) => _now[name] = at;

    public bool Has(string name) => TryFind(name, out _);

    public bool TryFind(string name, [NotNullWhen(true)] out DateTimeOffset? at)
    {
        at = _now.TryGetValue(name, out var found) || _before.TryGetValue(name, out found) ? found : null;
        return at is not null;
    }

    /// <summary>Discards the older generation if the current one has reached the retention time.</summary>
    public void TurnOver(DateTimeOffset now)
    {
        if (now - _began < least)
            return;
        (_before, _now) = (_now, _before);
        _now.Clear();
        _began = now;
    }
}
