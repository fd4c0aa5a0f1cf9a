namespace RedisLocking.Tests.Permits;

/// <summary>Provides assertions over the complete lease history of a lock.</summary>
internal static class HistoryChecks
{
    /// <summary>Returns the maximum number of concurrent holders.</summary>
    public static int MostAtOnce(this IEnumerable<Held> history)
    {
        var now = 0;
        var most = 0;
        var changes = history.SelectMany(held => new[] { (At: held.From, By: 1), (At: held.Until, By: -1) });
        foreach (var (_, by) in changes.OrderBy(change => change.At).ThenBy(change => change.By))
        {
            now += by;
            most = Math.Max(most, now);
        }

        return most;
    }

    /// <summary>Asserts that no exclusive lease overlaps another lease.</summary>
    public static void ShouldBeAlone(this IReadOnlyCollection<Held> history, Func<Held, bool> isAlone)
    {
        Held? longest = null, longestAlone = null;
        foreach (var held in history.OrderBy(held => held.From))
        {
            var before = isAlone(held) ? longest : longestAlone;
            if (before is not null)
                before.Until.ShouldBeLessThanOrEqualTo(held.From, $"{before} overlaps {held}");
            longest = Later(longest, held);
            longestAlone = isAlone(held) ? Later(longestAlone, held) : longestAlone;
        }

        static Held Later(Held? one, Held other) => one is not null && one.Until >= other.Until ? one : other;
    }

    /// <summary>
    /// Asserts that a lease that was requested after another was acquired has a greater token, and that a writer's token is greater than all previous
    /// tokens and less than all later ones.
    /// </summary>
    public static void ShouldHaveRisingTokens(this IReadOnlyCollection<Held> history)
    {
        history.Select(held => held.Token).ShouldBeUnique();
        var granted = new Queue<Held>(history.OrderBy(held => held.From));
        var greatest = 0L;
        foreach (var held in history.OrderBy(held => held.Asked))
        {
            for (; granted.TryPeek(out var before) && before.From < held.Asked; granted.Dequeue())
                greatest = Math.Max(greatest, before.Token);
            held.Token.ShouldBeGreaterThan(greatest, $"{held} was requested after that token was issued");
        }

        var last = 0L;
        var lastWriter = 0L;
        foreach (var held in history.OrderBy(held => held.From))
        {
            held.Token.ShouldBeGreaterThan(held.IsWriter ? last : lastWriter, $"{held} was acquired after that token was issued");
            last = Math.Max(last, held.Token);
            lastWriter = held.IsWriter ? held.Token : lastWriter;
        }
    }
}
