using Medallion.Threading;
using RedisLocking.Testing;

namespace RedisLocking.Migration.Tests;

[Tier.Unit]
public sealed class SemaphoreTests : IDisposable
{
    private readonly TestLocks _locks = new();

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task As_many_callers_hold_it_as_it_has_places()
    {
        var senders = new DistributedSynchronizationProvider(_locks).CreateSemaphore("mail", 2);
        var one = await senders.AcquireAsync();
        await using var two = await senders.AcquireAsync();
        (await senders.TryAcquireAsync()).ShouldBeNull();

        await one.DisposeAsync();

        await using var next = await senders.TryAcquireAsync();
        next.ShouldNotBeNull();
        (senders.Name, senders.MaxCount).ShouldBe(("mail", 2));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    public void A_number_of_places_out_of_range_is_refused_at_once(int maxCount) =>
        Should.Throw<ArgumentOutOfRangeException>(() => new DistributedSynchronizationProvider(_locks).CreateSemaphore("mail", maxCount))
            .ParamName.ShouldBe("maxCount");

    [Fact]
    public async Task Several_locks_are_taken_together_or_not_at_all()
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
