using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Testing.Tests.Faults;

/// <summary>Verifies that MinHold applies only to a release by the code under test.</summary>
[Tier.Unit]
public sealed class MinHoldTests : IAsyncDisposable
{
    private readonly TestLocks _locks = new(new FakeTimeProvider());

    private IDistributedLock Report => _locks.Mutex("report", new LeaseOptions { MinHold = TimeSpan.FromHours(1) });

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Fact]
    public async Task Disposing_Hold_frees_the_lock_immediately_despite_MinHold()
    {
        using (_locks.Hold("report"))
            (await Report.TryAcquireAsync()).ShouldBeNull();

        (await Report.TryAcquireAsync()).ShouldNotBeNull();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lose_frees_the_lock_immediately_despite_MinHold(bool isDetached)
    {
        var lease = await Report.AcquireAsync(TimeSpan.Zero);
        if (isDetached)
            await lease.DetachAsync();

        _locks.Lose("report");

        (await Report.TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task MinHold_applies_after_an_outage_during_the_release()
    {
        var lease = await Report.AcquireAsync(TimeSpan.Zero);

        using (_locks.Fail("report"))
            await lease.DisposeAsync();

        (await Report.TryAcquireAsync()).ShouldBeNull();
        _locks.Held.ShouldBeEmpty();
    }
}
