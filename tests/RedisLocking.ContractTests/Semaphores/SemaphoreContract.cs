using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Semaphores;

/// <summary>Defines the contract of semaphores. This file covers acquiring and waiting, and the other file covers the size.</summary>
public abstract partial class SemaphoreContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    [Fact]
    public async Task Semaphore_admits_as_many_holders_as_it_has_permits()
    {
        var holders = await AcquirePermitsAsync(5, size: 5);

        foreach (var locks in new[] { Locks, OtherLocks })
            (await locks.Semaphore("smtp", 5).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        await holders[2].DisposeAsync();
        await using var next = await OtherLocks.Semaphore("smtp", 5).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Locks.Semaphore("smtp", 5).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        holders.Select(holder => holder.LeaseId).Append(next.LeaseId).ShouldBeUnique();
        holders.ShouldAllBe(holder => holder.FencingToken < next.FencingToken);
    }

    [Fact]
    public async Task Permit_that_is_released_twice_is_freed_only_once()
    {
        var holders = await AcquirePermitsAsync(2, size: 2);
        await holders[0].DisposeAsync();
        await holders[0].DisposeAsync();
        (await holders[0].ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        await using var next = await Locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await Locks.Semaphore("smtp", 2).TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
    }

    [Fact]
    public async Task Waiters_acquire_permits_in_arrival_order()
    {
        var served = new List<int>();
        var holders = await AcquirePermitsAsync(2, size: 2);
        var waiters = Enumerable.Range(0, 8).Select(AcquireAndRecordAsync).ToArray();

        await holders[1].DisposeAsync();
        await Task.WhenAll(waiters).WithTestTimeout();

        served.ShouldBe(Enumerable.Range(0, 8));

        async Task AcquireAndRecordAsync(int position)
        {
            await using var lease = await Locks.Semaphore("smtp", 2).AcquireAsync(LongWait);
            served.Add(position);
        }
    }

    [Fact]
    public async Task All_permits_are_free_after_the_last_holder_releases()
    {
        foreach (var holder in await AcquirePermitsAsync(100, size: 100))
            (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        // The second round can acquire every permit only if the first round has freed them all.
        foreach (var holder in await AcquirePermitsAsync(100, size: 100))
            (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task There_are_never_more_holders_than_permits()
    {
        const int permits = 3;
        const int workers = 24;
        const int rounds = 20;
        var holders = 0;
        long maxHolders = 0;
        var acquisitions = 0;

        var tasks = Enumerable.Range(0, workers).Select(worker => Task.Run(() => WorkAsync(worker % 2 == 0 ? Locks : OtherLocks)));
        await Task.WhenAll(tasks).WithTestTimeout();

        acquisitions.ShouldBe(workers * rounds);
        maxHolders.ShouldBeInRange(1L, permits);

        async Task WorkAsync(ILockProvider locks)
        {
            for (var round = 0; round < rounds; round++)
            {
                await using var lease = await locks.Semaphore("smtp", permits).AcquireAsync(LongWait);
                var currentHolders = Interlocked.Increment(ref holders);
                InterlockedMaximum.Update(ref maxHolders, currentHolders);
                Interlocked.Increment(ref acquisitions);
                await Task.Yield();
                Interlocked.Decrement(ref holders);
            }
        }
    }

    private async Task<List<ILockLease>> AcquirePermitsAsync(int count, int size)
    {
        var holders = new List<ILockLease>();
        for (var permit = 0; permit < count; permit++)
        {
            var locks = permit % 2 == 0 ? Locks : OtherLocks;
            holders.Add(await locks.Semaphore("smtp", size).AcquireAsync(TimeSpan.Zero).WithTestTimeout());
        }
        return holders;
    }
}
