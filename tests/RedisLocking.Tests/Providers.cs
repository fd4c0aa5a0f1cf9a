using RedisLocking.TestSupport;

namespace RedisLocking.Tests;

/// <summary>Providers for tests. On a shared server each test has a key prefix of its own.</summary>
internal static class Providers
{
    public static RedisLockProvider Open(RedisServer server, Action<RedisLockOptions>? configure = null, TimeProvider? time = null) =>
        Open(server.ConnectionString, options => { options.OperationDeadline = Patience.ForCall; configure?.Invoke(options); }, time);

    public static RedisLockProvider Open(string connectionString, Action<RedisLockOptions>? configure = null, TimeProvider? time = null)
    {
        var options = new RedisLockOptions { ConnectionString = connectionString };
        configure?.Invoke(options);
        return new RedisLockProvider(options, time);
    }

    public static string NewPrefix() => $"t{Guid.NewGuid():N}";

    public static async Task<string[]> KeysAsync(this RedisServer server, string prefix = "locks")
    {
        var keys = await server.CliAsync("KEYS", $"{prefix}:*");
        return [.. keys.Texts.Select(key => key!).Order(StringComparer.Ordinal)];
    }

    /// <summary>Connects and loads the scripts, which can outlast a short deadline on a busy machine.</summary>
    /// <returns>The id of the lease that it has taken and released.</returns>
    public static async Task<string> WarmUpAsync(this ILockProvider locks)
    {
        string? id = null;
        await Eventually.BecomesTrueAsync(
            async () => (id = await TryLockAsync(locks, $"warm-up:{Guid.NewGuid():N}").WithPatience()) is not null, "the provider is connected");
        return id!;
    }

    public static async Task<bool> CanLockAsync(this ILockProvider locks, string name = "free") => await TryLockAsync(locks, name) is not null;

    public static Task<bool> IsGrantingAsync(this RedisLockProvider locks) => locks.CanLockAsync("probe");

    /// <summary>Completes when the lease is lost, with the time since the call.</summary>
    public static async Task<TimeSpan> UntilLostAsync(this ILockLease lease, TimeSpan atMost)
    {
        var began = TimeProvider.System.GetTimestamp();
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lease.Lost.Register(() => lost.TrySetResult());
        await lost.Task.WaitAsync(atMost);
        return TimeProvider.System.GetElapsedTime(began);
    }

    /// <returns>The id of the released lease. Null if the lock is taken or Redis is away.</returns>
    private static async Task<string?> TryLockAsync(ILockProvider locks, string name)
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
