using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests;

[Tier.Unit]
public sealed class InMemoryLockProviderTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(99)]
    [InlineData((24 * 60 * 60 * 1000) + 1)]
    public void Constructor_rejects_an_out_of_range_TTL_and_reports_the_option_and_its_limits(int milliseconds)
    {
        var options = new InMemoryLockOptions { Ttl = TimeSpan.FromMilliseconds(milliseconds) };

        var exception = Should.Throw<ArgumentException>(() => new InMemoryLockProvider(options));

        exception.ParamName.ShouldBe("options");
        exception.Message.ShouldContain("InMemoryLockOptions.Ttl must be between 100 ms and 24 h");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(99)]
    public void Constructor_rejects_a_MaxHold_below_the_minimum_and_reports_the_option_and_its_limit(int milliseconds)
    {
        var options = new InMemoryLockOptions { MaxHold = TimeSpan.FromMilliseconds(milliseconds) };

        Should.Throw<ArgumentException>(() => new InMemoryLockProvider(options)).Message.ShouldContain("InMemoryLockOptions.MaxHold must be at least 100 ms");
    }

    [Fact]
    public void Constructor_accepts_options_at_their_limits()
    {
        using var withMinValues = new InMemoryLockProvider(new InMemoryLockOptions { Ttl = LeaseOptions.MinTtl, MaxHold = LeaseOptions.MinTtl });
        using var withMaxValues = new InMemoryLockProvider(new InMemoryLockOptions { Ttl = LeaseOptions.MaxTtl, MaxHold = TimeSpan.MaxValue });
    }

    [Fact]
    public async Task Mutexes_of_different_providers_are_independent()
    {
        using var firstProvider = new InMemoryLockProvider();
        using var secondProvider = new InMemoryLockProvider();
        await using var lease = await firstProvider.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        (await secondProvider.Mutex("order:42").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Provider_can_be_disposed_twice()
    {
        var locks = new InMemoryLockProvider();

        locks.Dispose();
        await locks.DisposeAsync();

        Should.Throw<ObjectDisposedException>(() => locks.Mutex("order:42"));
    }

    [Fact]
    public async Task Dispose_fails_a_pending_wait_with_the_reason()
    {
        var locks = new InMemoryLockProvider();
        var holder = await locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        var waiting = locks.Mutex("order:42").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();

        locks.Dispose();

        var unavailable = await Should.ThrowAsync<LockUnavailableException>(() => waiting.WithTestTimeout());
        unavailable.Message.ShouldBe("The provider of lock 'order:42' was disposed during the wait for the lock.");
        Should.Throw<LockLostException>(holder.ThrowIfLost).Message.ShouldContain("its provider was disposed");
        (await holder.ReleaseAsync()).ShouldBeTrue();

        // A second release returns the same result.
        (await holder.ReleaseAsync()).ShouldBeTrue();
    }
}
