using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Connections;
using RedisLocking.Elections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Elections;

/// <summary>Tests the state of a signal after its observer has stopped.</summary>
[Tier.Redis]
public sealed class ChangeSignalTests(RedisServerFixture redis)
{
    [Fact]
    public async Task Disposing_the_signal_completes_a_pending_wait()
    {
        var clock = new MonotonicClock(TimeProvider.System);
        await using var connection = RedisConnection.Create(redis.Server.ConnectionString, clock, NullLogger.Instance);
        using var wheel = new TimingWheel(clock);
        var signal = new ChangeSignal(connection, wheel, clock, "channel");
        var next = await signal.NextAsync();

        await signal.DisposeAsync();

        next.IsCompleted.ShouldBeTrue();
    }
}
