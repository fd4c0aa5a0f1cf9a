using System.Collections.Concurrent;

namespace RedisLocking.Matrix.Tests.Applications;

/// <summary>Counts how often the conventions and filter factories of an application are called.</summary>
internal sealed class CallCounts
{
    private readonly ConcurrentDictionary<string, int> _counts = new(StringComparer.Ordinal);

    public void Record(string callback) => _counts.AddOrUpdate(callback, 1, (_, count) => count + 1);

    public IEnumerable<string> FindDifferences(CallCounts expected) =>
        from callback in expected._counts.Keys.Union(_counts.Keys)
        let expectedCount = expected._counts.GetValueOrDefault(callback)
        let actualCount = _counts.GetValueOrDefault(callback)
        where actualCount != expectedCount
        select $"{callback}: {actualCount} calls instead of {expectedCount}";
}
