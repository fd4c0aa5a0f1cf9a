using RedLockNet;

// Like application code, this class is outside the RedisLocking namespace.
namespace Store;

/// <summary>Simulates an application that uses RedLock.net. Each call has the form that the RedLock.net documentation shows.</summary>
internal sealed class DocumentedUses(IDistributedLockFactory redlockFactory)
{
    private readonly TimeSpan _expiry = TimeSpan.FromSeconds(30);
    private readonly TimeSpan _wait = TimeSpan.FromSeconds(10);
    private readonly TimeSpan _retry = TimeSpan.FromSeconds(1);

    public List<string> CompletedSteps { get; } = [];

    public async Task LockAsync(string resource, CancellationToken cancellationToken)
    {
        await using (var redLock = await redlockFactory.CreateLockAsync(resource, _expiry))
        {
            if (redLock.IsAcquired)
                CompletedSteps.Add("without a wait");
        }

        await using (var redLock = await redlockFactory.CreateLockAsync(resource, _expiry, _wait, _retry))
        {
            if (redLock.IsAcquired)
                CompletedSteps.Add("after a wait");
        }

        await using (var redLock = await redlockFactory.CreateLockAsync(resource, _expiry, _wait, _retry, cancellationToken))
        {
            if (redLock.IsAcquired)
                CompletedSteps.Add("cancelable");
        }
    }

    public void Lock(string resource)
    {
        using (var redLock = redlockFactory.CreateLock(resource, _expiry))
        {
            if (redLock.IsAcquired)
                CompletedSteps.Add("sync");
        }

        using (var redLock = redlockFactory.CreateLock(resource, _expiry, _wait, _retry))
        {
            if (redLock.IsAcquired)
                CompletedSteps.Add("sync, after a wait");
        }
    }
}
