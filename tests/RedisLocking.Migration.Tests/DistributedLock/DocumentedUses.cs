using Medallion.Threading;

// Like application code, this class is outside the RedisLocking namespace.
namespace Shop;

/// <summary>Simulates an application that uses DistributedLock. Each call has the form that the DistributedLock documentation shows.</summary>
internal sealed class DocumentedUses(
    IDistributedLockProvider locks, IDistributedUpgradeableReaderWriterLockProvider readersAndWriters, IDistributedSemaphoreProvider semaphores)
{
    private readonly Dictionary<string, string> _cache = [];

    public List<string> CompletedSteps { get; } = [];

    public async Task LockAsync()
    {
        var account = locks.CreateLock("account");
        await using (await account.AcquireAsync())
        {
            CompletedSteps.Add("async");
        }

        await using (var handle = await account.TryAcquireAsync())
        {
            if (handle != null)
                CompletedSteps.Add("try async");
        }

        await using (await account.AcquireAsync(TimeSpan.FromSeconds(5), CancellationToken.None))
        {
            CompletedSteps.Add("with a timeout");
        }
    }

    public void Lock()
    {
        var @lock = locks.CreateLock($"Account{42}");
        using (@lock.Acquire())
        {
            CompletedSteps.Add("sync");
        }

        using (var handle = @lock.TryAcquire())
        {
            if (handle != null)
                CompletedSteps.Add("try sync");
        }

        using (locks.AcquireLock($"Account{42}"))
        {
            CompletedSteps.Add("one call");
        }
    }

    public void WatchHandle()
    {
        using var handle = locks.CreateLock("watched").Acquire();
        if (!handle.HandleLostToken.CanBeCanceled)
            throw new NotSupportedException("The handle cannot report a lost lock.");
        handle.HandleLostToken.Register(() => CompletedSteps.Add("lost"));
        CompletedSteps.Add("watched");
    }

    public async Task<string> GetOrCreateAsync(string key, Func<string, string> create)
    {
        var @lock = readersAndWriters.CreateReaderWriterLock("cache");
        await using (await @lock.AcquireReadLockAsync())
        {
            if (_cache.TryGetValue(key, out var cached))
                return cached;
        }

        await using (await @lock.AcquireWriteLockAsync())
        {
            if (!_cache.TryGetValue(key, out var cached))
            {
                cached = create(key);
                _cache[key] = cached;
            }

            return cached;
        }
    }

    public void CheckOut()
    {
        using var handle = readersAndWriters.CreateUpgradeableReaderWriterLock("cart").AcquireUpgradeableReadLock();
        CompletedSteps.Add("paid");
        handle.UpgradeToWriteLock();
        CompletedSteps.Add("emptied");
    }

    public void Throttle()
    {
        var semaphore = semaphores.CreateSemaphore("database", maxCount: 5);
        using (semaphore.Acquire())
        {
            CompletedSteps.Add("throttled");
        }
    }

    public async Task TransferAsync()
    {
        await using (var handle = await locks.TryAcquireAllLocksAsync(["from", "to"], TimeSpan.FromSeconds(5), CancellationToken.None))
        {
            if (handle != null)
                CompletedSteps.Add("transferred");
        }
    }
}
