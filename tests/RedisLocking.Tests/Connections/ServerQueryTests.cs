using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests query timeouts. A false timeout could cause the spare client to be replaced while renewals need it.</summary>
[Tier.Unit]
public sealed class ServerQueryTests
{
    private readonly ManualTime _time = new();
    private readonly TaskCompletionSource<string> _call = new();

    [Fact]
    public async Task Query_returns_its_reply_even_if_a_starved_pool_runs_the_timeout_first()
    {
        // This continuation is registered before the query's, so the timeout elapses after the reply has arrived but before it's processed.
        var timeout = _call.Task.ContinueWith(
            _ => _time.Advance(ServerQuery.ReplyTimeout), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        var query = SendAsync();

        _call.SetResult("PONG");

        await timeout;
        (await query).ShouldBe(("PONG", null));
    }

    [Fact]
    public async Task Query_without_a_reply_times_out()
    {
        var query = SendAsync();

        _time.Advance(ServerQuery.ReplyTimeout);

        (await query).Failure.ShouldBeOfType<TimeoutException>();
    }

    private Task<(string? Reply, Exception? Failure)> SendAsync() =>
        ServerQuery.SendAsync(() => _call.Task, new MonotonicClock(_time), CancellationToken.None);
}
