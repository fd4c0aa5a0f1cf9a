using Medallion.Threading;
using RedisLocking.Testing;

namespace RedisLocking.Migration.Tests;

[Tier.Unit]
public sealed class SemaphoreTests : IDisposable
{
    private readonly TestLocks _locks = new();

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Semaphore_admits_at_most_maxCount_holders()
    {
        var semaphore = new DistributedSynchronizationProvider(_locks).CreateSemaphore("mail", 2);
        var first = await semaphore.AcquireAsync();
        await using var second = await semaphore.AcquireAsync();
        (await semaphore.TryAcquireAsync()).ShouldBeNull();

        await first.DisposeAsync();

        await using var next = await semaphore.TryAcquireAsync();
        next.ShouldNotBeNull();
        semaphore.Name.ShouldBe("mail");
        semaphore.MaxCount.ShouldBe(2);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public void CreateSemaphore_throws_when_maxCount_is_less_than_one(int maxCount) =>
        Should.Throw<ArgumentOutOfRangeException>(() => new DistributedSynchronizationProvider(_locks).CreateSemaphore("mail", maxCount))
            .ParamName.ShouldBe("maxCount");

    [Fact]
    public async Task TryAcquireAllLocksAsync_acquires_all_locks_or_none()
    {
        var provider = new DistributedSynchronizationProvider(_locks);
        using (_locks.Hold("b"))
        {
            (await provider.TryAcquireAllLocksAsync(["a", "b"])).ShouldBeNull();
            _locks.Held.ShouldBeEmpty();
        }

        await using (var handle = await provider.TryAcquireAllLocksAsync(["a", "b"]))
        {
            handle.ShouldNotBeNull();
            _locks.Held.Count.ShouldBe(2);
            _locks.Lose("b");
            handle.HandleLostToken.IsCancellationRequested.ShouldBeTrue();
        }

        provider.AcquireAllLocks(["a", "b"]).Dispose();
        _locks.Held.ShouldBeEmpty();
    }
}
