using Medallion.Threading;
using RedisLocking.Testing;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker.Migration;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests that the adapters accept any string as a lock name, as the old libraries do.</summary>
[Tier.Redis]
public sealed class NameTests(RedisServerFixture redis)
{
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(30);

    // These aren't theory data, because xUnit's serialization would replace the unpaired surrogates.
    private static readonly string[] Names =
    [
        "", new('n', 1024), new('n', 1025), new string('n', 1025) + "1", new string('n', 1025) + "2", new('é', 513), new('\\', 100_000),
        "cut \uD83D", "\uDE00 cut", "a\0\r\n\u009F{}", new string('n', 63) + "😀" + new string('n', 1024),
    ];

    [Fact]
    public async Task Distinct_names_map_to_distinct_locks_in_Redis()
    {
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = "names", OperationDeadline = Expiry });
        await AssertNamesAreDistinctLocksAsync(locks);
    }

    [Fact]
    public async Task Distinct_names_map_to_distinct_locks_in_memory()
    {
        using var locks = new InMemoryLockProvider();
        await AssertNamesAreDistinctLocksAsync(locks);
    }

    [Fact]
    public async Task Every_lock_type_accepts_any_name()
    {
        using var locks = new TestLocks();
        var provider = new DistributedSynchronizationProvider(locks);
        foreach (var name in Names)
        {
            var readerWriterLock = provider.CreateUpgradeableReaderWriterLock(name);
            var semaphore = provider.CreateSemaphore(name, 1);
            readerWriterLock.Name.ShouldBe(name);
            semaphore.Name.ShouldBe(name);

            await using (var reader = await readerWriterLock.AcquireUpgradeableReadLockAsync())
                await reader.UpgradeToWriteLockAsync();
            await using var permit = await semaphore.AcquireAsync();
            (await provider.TryAcquireSemaphoreAsync(name, 1)).ShouldBeNull();
        }
    }

    [Fact]
    public async Task Valid_names_are_unchanged_and_invalid_names_have_a_stable_hashed_form()
    {
        const string HashedEmptyName = "~redislocking-sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        using var locks = new TestLocks();
        var provider = new DistributedSynchronizationProvider(locks);
        string[] valid = [new('n', 1024), "😀\n", "x~redislocking-sha256:", "x" + HashedEmptyName];

        await using var all = await provider.AcquireAllLocksAsync([.. valid, "", "a\uD83D"]);

        locks.Held.Select(name => name.Value)
            .ShouldBe([.. valid, HashedEmptyName, "a~redislocking-sha256:b0e6f334ac974a699d7a07e2c5820f51533e18e2b43574799a40815bf9a84dec"]);
    }

    [Fact]
    public async Task TogetherWith_passes_the_original_name_to_the_old_library()
    {
        await using var old = await MigratingInstance.StartAsync(redis.Server.ConnectionString, Deployment.Old);
        await using var both = await MigratingInstance.StartAsync(redis.Server.ConnectionString, Deployment.Both);
        foreach (var name in new[] { "", new string('t', 2000), "together \uD83D" })
        {
            await using (await both.Locks.AcquireLockAsync(name))
                (await old.Locks.TryAcquireLockAsync(name)).ShouldBeNull();
            await using var redLock = await both.RedLocks.CreateLockAsync(name, Expiry);
            (await old.RedLocks.CreateLockAsync(name, Expiry)).IsAcquired.ShouldBeFalse();
        }
    }

    [Fact]
    public async Task Semaphore_accepts_a_maxCount_above_the_permit_limit()
    {
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = Expiry });
        var semaphore = new DistributedSynchronizationProvider(locks).CreateSemaphore(new string('s', 1100), int.MaxValue);

        var handles = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => semaphore.AcquireAsync(Expiry).AsTask()));

        semaphore.MaxCount.ShouldBe(int.MaxValue);
        await Task.WhenAll(handles.Select(handle => handle.DisposeAsync().AsTask()));
    }

    private static async Task AssertNamesAreDistinctLocksAsync(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        using var factory = new DistributedLockFactory(locks) { DefaultWait = TimeSpan.Zero };

        // In UTF-8, both added names would have the same bytes as "cut \uD83D".
        string[] names = [.. Names, "cut \uD83E", "cut \uFFFD"];

        await using var all = await provider.TryAcquireAllLocksAsync(names);

        all.ShouldNotBeNull();
        foreach (var name in names)
        {
            provider.CreateLock(name).Name.ShouldBe(name);
            await using var failed = await factory.CreateLockAsync(name, Expiry);
            failed.IsAcquired.ShouldBeFalse();
            failed.Resource.ShouldBe(name);
        }
    }
}
