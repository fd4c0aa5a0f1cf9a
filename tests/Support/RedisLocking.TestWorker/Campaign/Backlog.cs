namespace RedisLocking.TestWorker.Campaign;

/// <summary>
/// Makes thousands of callers wait for a few mutexes, so that the process reserves many fencing tokens. These calls only generate load and aren't
/// logged.
/// </summary>
internal static class Backlog
{
    // With one token per waiter, 40 turns per second on each mutex reserve nearly all of the million tokens per second that the clock provides.
    private const int MutexCount = 12;
    private const int CallersPerMutex = 2048;

    // This is longer than LocalPassBudget, so each turn needs new tokens.
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(3);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1.2);

    public static Task RunAsync(ILockProvider locks, string prefix, TimeSpan ttl)
    {
        var mutexes = Enumerable.Range(0, MutexCount)
            .Select(number => WorkerLocks.Create(locks, "mutex", FormattableString.Invariant($"{prefix}{number}"), ttl))
            .ToList();
        return Task.WhenAll(Enumerable.Range(0, CallersPerMutex).SelectMany(_ => mutexes).Select(CallAsync));
    }

    private static async Task CallAsync(IDistributedLock mutex)
    {
        try
        {
            await using var lease = await mutex.TryAcquireAsync(MaxWait);
            if (lease is not null)
                await Task.Delay(HoldTime);
        }
        catch (LockUnavailableException)
        {
            // The restart hold-off from the previous fault might still be active.
        }
    }
}
