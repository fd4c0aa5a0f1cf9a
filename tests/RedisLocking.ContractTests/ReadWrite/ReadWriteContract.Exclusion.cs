using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

public abstract partial class ReadWriteContract<TFixture>
{
    [Fact]
    public async Task Writer_is_exclusive_and_its_token_is_greater_than_those_of_previous_readers()
    {
        const int workers = 16;
        const int workersPerWriter = 4;
        const int rounds = 20;
        var readers = 0;
        var writers = 0;
        long greatestToken = 0;
        var counter = 0;

        await Task.WhenAll(Enumerable.Range(0, workers).Select(worker => Task.Run(() => WorkAsync(worker)))).WithTestTimeout();

        counter.ShouldBe(workers / workersPerWriter * rounds);

        async Task WorkAsync(int worker)
        {
            var locks = worker % 2 == 0 ? Locks : OtherLocks;
            var isWriter = worker % workersPerWriter == 0;
            for (var round = 0; round < rounds; round++)
            {
                if (isWriter)
                    await WriteAsync(locks);
                else
                    await ReadAsync(locks);
            }
        }

        async Task ReadAsync(ILockProvider locks)
        {
            await using var lease = await locks.ReadLock("catalog").AcquireAsync(LongWait);
            Interlocked.Increment(ref readers);
            await Task.Yield();
            Volatile.Read(ref writers).ShouldBe(0);
            InterlockedMaximum.Update(ref greatestToken, lease.FencingToken.Value);
            Interlocked.Decrement(ref readers);
        }

        async Task WriteAsync(ILockProvider locks)
        {
            await using var lease = await locks.WriteLock("catalog").AcquireAsync(LongWait);
            Interlocked.Increment(ref writers).ShouldBe(1);
            var seen = counter;
            await Task.Yield();
            Volatile.Read(ref readers).ShouldBe(0);
            lease.FencingToken.Value.ShouldBeGreaterThan(greatestToken);
            greatestToken = lease.FencingToken.Value;
            counter = seen + 1;
            Interlocked.Decrement(ref writers);
        }
    }
}
