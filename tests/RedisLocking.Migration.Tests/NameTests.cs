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
    public async Task In_Redis_each_name_is_a_lock_of_its_own()
    {
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, KeyPrefix = "names", OperationDeadline = Expiry });
        await EachNameIsALockOfItsOwnAsync(locks);
    }

    [Fact]
    public async Task In_memory_each_name_is_a_lock_of_its_own()
    {
        using var locks = new InMemoryLockProvider();
        await EachNameIsALockOfItsOwnAsync(locks);
    }

    [Fact]
    public async Task Every_kind_of_lock_takes_every_name()
    {
        using var locks = new TestLocks();
        var provider = new DistributedSynchronizationProvider(locks);
        foreach (var name in Names)
        {
            var shelf = provider.CreateUpgradeableReaderWriterLock(name);
            var semaphore = provider.CreateSemaphore(name, 1);
            (shelf.Name, semaphore.Name).ShouldBe((name, name));
            await using (var reader = await shelf.AcquireUpgradeableReadLockAsync())
                await reader.UpgradeToWriteLockAsync();
            await using var permit = await semaphore.AcquireAsync();
            (await provider.TryAcquireSemaphoreAsync(name, 1)).ShouldBeNull();
        }
    }

    [Fact]
    public async Task Valid_names_stay_and_the_others_have_a_fixed_form()
    {
        const string OfEmpty = "~redislocking-sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
        using var locks = new TestLocks();
        var provider = new DistributedSynchronizationProvider(locks);
        string[] valid = [new('n', 1024), "😀\n", "x~redislocking-sha256:", "x" + OfEmpty];

        await using var all = await provider.AcquireAllLocksAsync([.. valid, "", "a\uD83D"]);

        locks.Held.Select(name => name.Value)
            .ShouldBe([.. valid, OfEmpty, "a~redislocking-sha256:b0e6f334ac974a699d7a07e2c5820f51533e18e2b43574799a40815bf9a84dec"]);
    }

    [Fact]
    public async Task A_server_with_both_libraries_gives_the_old_one_the_name_as_it_was()
    {
        await using var old = await MigratingServer.StartAsync(redis.Server.ConnectionString, Deployment.Old);
        await using var both = await MigratingServer.StartAsync(redis.Server.ConnectionString, Deployment.Both);
        foreach (var name in new[] { "", new string('t', 2000), "together \uD83D" })
        {
            await using (await both.Locks.AcquireLockAsync(name))
                (await old.Locks.TryAcquireLockAsync(name)).ShouldBeNull();
            await using var redLock = await both.RedLocks.CreateLockAsync(name, Expiry);
            (await old.RedLocks.CreateLockAsync(name, Expiry)).IsAcquired.ShouldBeFalse();
        }
    }

    [Fact]
    public async Task A_semaphore_may_have_any_number_of_places()
    {
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = Expiry });
        var semaphore = new DistributedSynchronizationProvider(locks).CreateSemaphore(new string('s', 1100), int.MaxValue);

        var handles = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => semaphore.AcquireAsync(Expiry).AsTask()));

        semaphore.MaxCount.ShouldBe(int.MaxValue);
        await Task.WhenAll(handles.Select(handle => handle.DisposeAsync().AsTask()));
    }

    private static async Task EachNameIsALockOfItsOwnAsync(ILockProvider locks)
    {
        var provider = new DistributedSynchronizationProvider(locks);
        using var factory = new DistributedLockFactory(locks) { DefaultWait = TimeSpan.Zero };
        string[] names = [.. Names, "cut \uD83E", "cut \uFFFD"];

        await using var all = await provider.TryAcquireAllLocksAsync(names);

        all.ShouldNotBeNull();
        foreach (var name in names)
        {
            provider.CreateLock(name).Name.ShouldBe(name);
            await using var refused = await factory.CreateLockAsync(name, Expiry);
            (refused.IsAcquired, refused.Resource).ShouldBe((false, name));
        }
    }
}
