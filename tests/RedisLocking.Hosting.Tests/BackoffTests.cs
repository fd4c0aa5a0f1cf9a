using RedisLocking.Retries;

namespace RedisLocking.Hosting.Tests;

[Tier.Unit]
public sealed class BackoffTests
{
    [Fact]
    public void Next_FailureAfterFailure_GrowsFromASecondToHalfAMinuteAndIsRandomAboveTheHalf()
    {
        var backoff = new Backoff();
        foreach (var seconds in new[] { 1, 2, 4, 8, 16, 30, 30 })
            backoff.Next().TotalSeconds.ShouldBeInRange(seconds / 2.0, seconds);

        Enumerable.Range(0, 50).Select(_ => backoff.Next()).Distinct().Count().ShouldBeGreaterThan(40);
    }

    [Fact]
    public void Next_AfterALeadershipThatLasted_BeginsAtASecondAgain()
    {
        var backoff = new Backoff();
        for (var failure = 0; failure < 10; failure++)
            backoff.Next();

        backoff.ReportLeadership(TimeSpan.FromSeconds(29));
        backoff.Next().TotalSeconds.ShouldBeGreaterThan(1);
        backoff.ReportLeadership(TimeSpan.FromSeconds(30));
        backoff.Next().TotalSeconds.ShouldBeInRange(0.5, 1);
    }
}
