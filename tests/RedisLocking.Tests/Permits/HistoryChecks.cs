namespace RedisLocking.Tests.Permits;

/// <summary>Provides assertions over the complete lease history of a lock.</summary>
internal static class HistoryChecks
{
    /// <summary>Returns the maximum number of concurrent holders.</summary>
    public static int GetMaxConcurrentHolders(this IEnumerable<LeaseInterval> history)
    {
        var holders = 0;
        var max = 0;
        var changes = history.SelectMany(held => new[] { (At: held.From, Delta: 1), (At: held.Until, Delta: -1) });

        // Apply a release before an acquisition with the same timestamp, so that adjacent leases don't overlap.
        foreach (var (_, delta) in changes.OrderBy(change => change.At).ThenBy(change => change.Delta))
        {
            holders += delta;
            max = Math.Max(max, holders);
        }

        return max;
    }

    /// <summary>Asserts that no exclusive lease overlaps another lease.</summary>
    public static void ShouldBeExclusive(this IReadOnlyCollection<LeaseInterval> history, Func<LeaseInterval, bool> isExclusive)
    {
        LeaseInterval? latestEnding = null;
        LeaseInterval? latestEndingExclusive = null;
        foreach (var held in history.OrderBy(held => held.From))
        {
            // An exclusive lease conflicts with every previous lease, and a shared lease only with the exclusive ones.
            var conflicting = isExclusive(held) ? latestEnding : latestEndingExclusive;
            if (conflicting is not null)
                conflicting.Until.ShouldBeLessThanOrEqualTo(held.From, $"{conflicting} overlaps {held}");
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
        ShouldExceedTokensAcquiredBeforeRequest(history);
        ShouldOrderTokensAroundWriters(history);
    }

    private static void ShouldExceedTokensAcquiredBeforeRequest(IReadOnlyCollection<LeaseInterval> history)
    {
        var byAcquisition = new Queue<LeaseInterval>(history.OrderBy(held => held.From));
        var maxToken = 0L;
        foreach (var held in history.OrderBy(held => held.RequestedAt))
        {
            while (byAcquisition.TryPeek(out var before) && before.From < held.RequestedAt)
            {
                maxToken = Math.Max(maxToken, before.Token);
                byAcquisition.Dequeue();
            }

            held.Token.ShouldBeGreaterThan(maxToken, $"{held} was requested after token {maxToken} was acquired");
        }
    }

    private static void ShouldOrderTokensAroundWriters(IReadOnlyCollection<LeaseInterval> history)
    {
        var maxToken = 0L;
        var lastWriterToken = 0L;
        foreach (var held in history.OrderBy(held => held.From))
        {
            var lowerBound = held.IsWriter ? maxToken : lastWriterToken;
            held.Token.ShouldBeGreaterThan(lowerBound, $"{held} was acquired after the conflicting lease with token {lowerBound}");
            maxToken = Math.Max(maxToken, held.Token);
            if (held.IsWriter)
                lastWriterToken = held.Token;
        }
    }
}
