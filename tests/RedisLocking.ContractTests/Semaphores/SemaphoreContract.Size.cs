using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Semaphores;

public abstract partial class SemaphoreContract<TFixture>
{
    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    [InlineData(1_000_001)]
    [InlineData(int.MaxValue)]
    public void Semaphore_size_out_of_range_is_rejected_with_the_name_and_the_limits(int permits)
    {
        var exception = Should.Throw<ArgumentOutOfRangeException>(() => Locks.Semaphore("smtp", permits));

        exception.ParamName.ShouldBe("permits");
        exception.Message.ShouldContain("Semaphore 'smtp' must have between 1 and 1,000,000 permits.");
    }

    [Fact]
    public async Task Semaphore_supports_a_million_permits()
    {
        await using var lease = await Locks.Semaphore("smtp", 1_000_000).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }

    [Fact]
    public async Task Larger_semaphore_size_takes_effect_immediately()
    {
        await AcquirePermitsAsync(2, size: 2);
        (await Locks.Semaphore("smtp", 2).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        await using var third = await OtherLocks.Semaphore("smtp", 3).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Locks.Semaphore("smtp", 3).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Larger_semaphore_size_admits_existing_waiters_before_the_caller_that_set_it()
    {
        await AcquirePermitsAsync(2, size: 2);
        var first = Locks.Semaphore("smtp", 2).AcquireAsync(LongWait).AsTask();
        var second = Locks.Semaphore("smtp", 4).AcquireAsync(LongWait).AsTask();

        await using var earlier = await first.WithTestTimeout();
        await using var later = await second.WithTestTimeout();

        earlier.FencingToken.ShouldBeLessThan(later.FencingToken);
        (await Locks.Semaphore("smtp", 4).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Smaller_semaphore_size_evicts_no_holder_and_admits_no_caller_until_there_is_room()
    {
        var holders = await AcquirePermitsAsync(3, size: 3);
        (await Locks.Semaphore("smtp", 1).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await holders[0].DisposeAsync();
        (await OtherLocks.Semaphore("smtp", 1).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        await holders[1].DisposeAsync();
        (await Locks.Semaphore("smtp", 1).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        holders[2].ThrowIfLost();
        await holders[2].DisposeAsync();

        await using var next = await Locks.Semaphore("smtp", 1).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
    }
}
