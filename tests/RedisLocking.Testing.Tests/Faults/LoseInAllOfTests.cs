using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Faults;

[Tier.Unit]
public sealed class LoseInAllOfTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(Timeout.Infinite)]
    public async Task LoseWhenGranted_makes_AllOf_return_a_lost_lease(int waitMilliseconds)
    {
        using var locks = new TestLocks();
        using var fault = locks.LoseWhenGranted("b");

        await using var lease = await locks.AllOf("a", "b").AcquireAsync(TimeSpan.FromMilliseconds(waitMilliseconds)).WithTestTimeout();

        Should.Throw<LockLostException>(lease.ThrowIfLost).Name.ShouldBe(new LockName("b"));
    }

    [Fact]
    public async Task AllOf_with_an_infinite_wait_throws_if_every_attempt_loses_a_lock()
    {
        using var locks = new TestLocks();
        using var fault = locks.LoseWhenGranted("b");

        // With a shared part, the other locks are acquired one at a time.
        var allOf = locks.AllOf(locks.Mutex("a", new LeaseOptions { ShareHeld = true }), locks.Mutex("b"), locks.Mutex("c"));
        var running = locks.Mutex("a").RunAsync((_, cancellationToken) => allOf.AcquireAsync(Timeout.InfiniteTimeSpan, cancellationToken).AsTask());

        (await Should.ThrowAsync<LockLostException>(running.WithTestTimeout())).Name.ShouldBe(new LockName("b"));
        await using var next = await locks.Mutex("c").AcquireAsync(TimeSpan.Zero);
    }
}
