using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>The timer that detects a lost lease also renews all other leases, so it must not wait for the store.</summary>
[Tier.System]
public sealed class LeaseLossThreadTests
{
    [Fact]
    public async Task Store_is_not_called_on_the_thread_that_detects_a_lost_lease()
    {
        await using var server = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(server.Port);
        var time = new ManualTime();
        var storeClock = new ThreadObservingClock();
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = network.Endpoint }, time);
        await using var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) },
            storeClock);
        await using var lease = await locks.Mutex("node:7", new LeaseOptions { Ttl = TimeSpan.FromMinutes(5) }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await store.PutAsync("a", 1, Lifetime.Of(lease));

        // Delete the lock so that the entry can be removed, and hold the replies so that the lease can't be renewed.
        await server.CliAsync("DEL", "locks:{node:7}");
        network.HoldReplies();

        // Advancing the manual clock runs the provider's timer on this thread, and the timer detects that the lease has expired.
        storeClock.ObserveCurrentThreadDuring(() => time.Advance(TimeSpan.FromMinutes(5)));

        network.PassReplies();
        await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EXISTS", "store:{a}")).Number == 0, "the entry is removed");
        storeClock.WasReadOnObservedThread.ShouldBeFalse();
    }

    /// <summary>Detects store calls on one thread. Every store call starts by reading the clock.</summary>
    private sealed class ThreadObservingClock : TimeProvider
    {
        private volatile Thread? _observedThread;

        public bool WasReadOnObservedThread { get; private set; }

        public void ObserveCurrentThreadDuring(Action action)
        {
            _observedThread = Thread.CurrentThread;
            action();
            _observedThread = null;
        }

        public override long GetTimestamp()
        {
            if (Thread.CurrentThread == _observedThread)
                WasReadOnObservedThread = true;
            return base.GetTimestamp();
        }
    }
}
