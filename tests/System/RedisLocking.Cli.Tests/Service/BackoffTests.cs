using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Tests.Service;

public sealed class BackoffTests
{
    private readonly Backoff[] _clients = [.. Enumerable.Range(0, 100).Select(_ => new Backoff(maxDelay: TimeSpan.FromSeconds(1)))];

    [Fact]
    public void Retry_delays_double_up_to_the_maximum_and_differ_between_clients()
    {
        foreach (var limit in (int[])[100, 200, 400, 800, 1000, 1000])
            NextDelaysShouldVary(limit / 2, limit, retryAfter: TimeSpan.Zero);
    }

    [Fact]
    public void Jitter_never_shortens_the_delay_of_a_Retry_After_header() => NextDelaysShouldVary(2000, 2500, TimeSpan.FromSeconds(2));

    private void NextDelaysShouldVary(int minMilliseconds, int maxMilliseconds, TimeSpan retryAfter)
    {
        var delays = _clients.Select(client => client.NextDelay(retryAfter).TotalMilliseconds).ToList();

        delays.ShouldAllBe(delay => delay >= minMilliseconds && delay <= maxMilliseconds);
        delays.Distinct().Count().ShouldBeGreaterThan(1);
    }
}
