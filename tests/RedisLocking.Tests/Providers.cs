using RedisLocking.TestSupport;

namespace RedisLocking.Tests;

/// <summary>Creates providers. On a shared server, each test uses a separate key prefix.</summary>
internal static class Providers
{
    public static RedisLockProvider Open(RedisServer server, Action<RedisLockOptions>? configure = null, TimeProvider? time = null) => Open(
        server.ConnectionString,
        options =>
        {
            options.OperationDeadline = TestTimeouts.ServerCall;
            configure?.Invoke(options);
        },
        time);

    public static RedisLockProvider Open(string connectionString, Action<RedisLockOptions>? configure = null, TimeProvider? time = null)
    {
        var options = new RedisLockOptions
        {
            ConnectionString = connectionString,
            HandoffWindowOverride = HandoffWindows.OverrideForCurrentTier,
        };
        configure?.Invoke(options);
        return new RedisLockProvider(options, time);
    }

    public static string NewPrefix() => $"t{Guid.NewGuid():N}";

    public static async Task<string[]> GetKeysAsync(this RedisServer server, string prefix = "locks")
    {
        var keys = await server.CliAsync("KEYS", $"{prefix}:*");
        return [.. keys.Texts.Select(key => key!).Order(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Connects and loads the scripts, which can outlast a short deadline on a busy machine, and then waits for the <see cref="BackgroundProbes"/>.
    /// </summary>
    /// <returns>The ID of the lease that was acquired and released.</returns>
    public static async Task<string> WarmUpAsync(this ILockProvider locks)
    {
        string? id = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                id = await TryAcquireAndReleaseAsync(locks, $"warm-up:{Guid.NewGuid():N}").WithTestTimeout();
                return id is not null;
            },
            "the provider is connected");
        await locks.UntilProbesCompleteAsync();
        return id!;
    }

    /// <summary>Determines whether a mutex can be acquired, by acquiring and releasing it.</summary>
    public static async Task<bool> CanLockAsync(this ILockProvider locks, string name = "free") => await TryAcquireAndReleaseAsync(locks, name) is not null;

    /// <summary>Determines whether Redis is available and grants locks, by acquiring and releasing a mutex.</summary>
    public static Task<bool> IsGrantingAsync(this RedisLockProvider locks) => locks.CanLockAsync("probe");

    /// <summary>Waits until the lease is lost, and returns the elapsed time.</summary>
    public static async Task<TimeSpan> UntilLostAsync(this ILockLease lease, TimeSpan timeout)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lease.Lost.Register(() => lost.TrySetResult());
        await lost.Task.WaitAsync(timeout);
        return TimeProvider.System.GetElapsedTime(startedAt);
    }

    /// <summary>Acquires and releases a mutex.</summary>
    /// <returns>The ID of the released lease, or null if the lock is held or Redis is unavailable.</returns>
    private static async Task<string?> TryAcquireAndReleaseAsync(ILockProvider locks, string name)
    {
        try
        {
            await using var lease = await locks.Mutex(name).TryAcquireAsync();
            return lease?.LeaseId;
        }
        catch (LockUnavailableException)
        {
            return null;
        }
    }
}
