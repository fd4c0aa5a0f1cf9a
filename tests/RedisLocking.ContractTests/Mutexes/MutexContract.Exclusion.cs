using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Mutexes;

public abstract partial class MutexContract<TFixture>
{
    private const int Workers = 32;
    private const int RoundsPerWorker = 25;

    [Fact]
    public async Task Mutex_protects_a_counter_from_lost_updates()
    {
        var counter = 0;
        var tokens = new List<FencingToken>();

        var workers = Enumerable.Range(0, Workers).Select(worker => Task.Run(() => CountAsync(worker % 2 == 0 ? Locks : OtherLocks)));
        await Task.WhenAll(workers).WithTestTimeout();

        counter.ShouldBe(Workers * RoundsPerWorker);
        tokens.Count.ShouldBe(Workers * RoundsPerWorker);
        tokens.ShouldBe(tokens.Distinct().Order());

        async Task CountAsync(ILockProvider locks)
        {
            for (var round = 0; round < RoundsPerWorker; round++)
            {
                await using var lease = await locks.Mutex("counter").AcquireAsync(Timeout.InfiniteTimeSpan);
                var seen = counter;
                await Task.Yield();
                counter = seen + 1;
                tokens.Add(lease.FencingToken);
            }
        }
    }

    [Fact]
    public async Task Exactly_one_concurrent_caller_acquires_the_mutex()
    {
        var attempts = Enumerable.Range(0, Workers).Select(worker => Task.Run(() =>
        {
            var locks = worker % 2 == 0 ? Locks : OtherLocks;
            return locks.Mutex("register:alice").TryAcquireAsync().AsTask();
        }));
        var leases = await Task.WhenAll(attempts).WithTestTimeout();

        var acquired = leases.OfType<ILockLease>().ShouldHaveSingleItem();
        (await acquired.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
    }
}
