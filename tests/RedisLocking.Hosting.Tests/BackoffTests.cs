using RedisLocking.Retries;

namespace RedisLocking.Hosting.Tests;

[Tier.Unit]
public sealed class BackoffTests
{
    [Fact]
    public void Backoff_doubles_from_1_to_30_seconds_with_jitter()
    {
        var backoff = new Backoff();
        foreach (var seconds in new[] { 1, 2, 4, 8, 16, 30, 30 })
            backoff.GetNextDelay().TotalSeconds.ShouldBeInRange(seconds / 2.0, seconds);

        // With jitter, almost all delays differ even after the maximum is reached.
        var delays = Enumerable.Range(0, 50).Select(_ => backoff.GetNextDelay());
        delays.Distinct().Count().ShouldBeGreaterThan(40);
    }

    [Fact]
    public void Backoff_resets_after_a_leadership_of_30_seconds()
    {
        var backoff = new Backoff();

        // Raise the delay to its maximum.
        for (var failure = 0; failure < 10; failure++)
            backoff.GetNextDelay();

        backoff.ResetIfLeadershipWasStable(TimeSpan.FromSeconds(29));
        backoff.GetNextDelay().TotalSeconds.ShouldBeGreaterThan(1);
        backoff.ResetIfLeadershipWasStable(TimeSpan.FromSeconds(30));
        backoff.GetNextDelay().TotalSeconds.ShouldBeInRange(0.5, 1);
    }
}
