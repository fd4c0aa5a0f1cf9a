namespace RedisLocking.Tests.Permits;

/// <summary>Provides assertions over the complete lease history of a lock.</summary>
internal static class HistoryChecks
{
    /// <summary>Returns the maximum number of concurrent holders.</summary>
    public static int GetMaxConcurrentHolders(this IEnumerable<LeaseInterval> history)
    {
        var holders = 0;
        var max = 0;
        var changes = history.SelectMany(held => new[] { (At: held.From, By: 1), (At: held.Until, By: -1) });
        foreach (var (_, by) in changes.OrderBy(change => change.At).ThenBy(change => change.By))
        {
            holders += by;
            max = Math.Max(max, holders);
        }

        return max;
    }

    /// <summary>Asserts that no exclusive lease overlaps another lease.</summary>
    public static void ShouldBeExclusive(this IReadOnlyCollection<LeaseInterval> history, Func<LeaseInterval, bool> isExclusive)
    {
        LeaseInterval? latestEnding = null, latestEndingExclusive = null;
        foreach (var held in history.OrderBy(held => held.From))
        {
            var before = isExclusive(held) ? latestEnding : latestEndingExclusive;
            if (before is not null)
                before.Until.ShouldBeLessThanOrEqualTo(held.From, $"{before} overlaps {held}");
            latestEnding = GetLatestEnding(latestEnding, held);
            if (isExclusive(held))
                latestEndingExclusive = GetLatestEnding(latestEndingExclusive, held);
        }

        static LeaseInterval GetLatestEnding(LeaseInterval? current, LeaseInterval other) =>
            current is not null && current.Until >= other.Until ? current : other;
    }

    /// <summary>
    /// Asserts that a lease that was requested after another was acquired has a greater token, and that a writer's token is greater than all previous
    /// tokens and less than all later ones.
    /// </summary>
    public static void ShouldHaveIncreasingTokens(this IReadOnlyCollection<LeaseInterval> history)
    {
        history.Select(held => held.Token).ShouldBeUnique();
        var byAcquisition = new Queue<LeaseInterval>(history.OrderBy(held => held.From));
        var maxToken = 0L;
        foreach (var held in history.OrderBy(held => held.RequestedAt))
        {
            while (byAcquisition.TryPeek(out var before) && before.From < held.RequestedAt)
            {
                maxToken = Math.Max(maxToken, before.Token);
                byAcquisition.Dequeue();
            }

            held.Token.ShouldBeGreaterThan(maxToken, $"{held} was requested after that token was issued");
        }

        var last = 0L;
        var lastWriter = 0L;
        foreach (var held in history.OrderBy(held => held.From))
        {
            held.Token.ShouldBeGreaterThan(held.IsWriter ? last : lastWriter, $"{held} was acquired after that token was issued");
            last = Math.Max(last, held.Token);
            if (held.IsWriter)
                lastWriter = held.Token;
        }
    }
}
