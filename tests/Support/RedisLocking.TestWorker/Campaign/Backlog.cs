namespace RedisLocking.TestWorker.Campaign;

/// <summary>Thousands of callers wait for a few mutexes, so the process reserves many tokens. They are only load, and are not logged.</summary>
internal static class Backlog
{
    // With a token for each waiter, 40 turns a second of each mutex already take more than the million that the clock gives.
    private const int Mutexes = 12, CallersOfMutex = 2048;

    // Longer than the LocalPassBudget, so that each turn needs new tokens.
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(3);
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(1.2);

    public static Task RunAsync(ILockProvider locks, string prefix, TimeSpan ttl)
    {
        var mutexes = Enumerable.Range(0, Mutexes).Select(number => Kinds.Of(locks, "mutex", FormattableString.Invariant($"{prefix}{number}"), ttl)).ToList();
        return Task.WhenAll(Enumerable.Range(0, CallersOfMutex).SelectMany(_ => mutexes).Select(CallAsync));
    }

    private static async Task CallAsync(IDistributedLock mutex)
    {
        try
        {
            await using var lease = await mutex.TryAcquireAsync(Wait);
            if (lease is not null)
                await Task.Delay(Work);
        }
        catch (LockUnavailableException)
        {
            // The server may still be held off after the previous fault.
        }
    }
}
