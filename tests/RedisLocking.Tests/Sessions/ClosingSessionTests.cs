using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Sessions;

[Tier.System]
public sealed class ClosingSessionTests
{
    [Fact]
    public async Task A_session_that_is_closed_while_an_acquire_checks_it_is_not_reported_as_lost()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server, time: new InterruptingTime());
        var session = await locks.OpenSessionAsync();
        var order = session.Mutex("order:42");

        // The check reads the clock to determine whether the session has expired.
        InterruptingTime.BeforeNextReading(() => session.CloseAsync().AsTask().GetAwaiter().GetResult());
        var acquire = order.AcquireAsync(TimeSpan.Zero).AsTask();

        await Should.ThrowAsync<ObjectDisposedException>(() => acquire);
    }

    private sealed class InterruptingTime : TimeProvider
    {
        [ThreadStatic]
        private static Action? _interruption;

        public static void BeforeNextReading(Action interruption) => _interruption = interruption;

        public override long GetTimestamp()
        {
            var interruption = Interlocked.Exchange(ref _interruption, null);
            interruption?.Invoke();
            return base.GetTimestamp();
        }
    }
}
