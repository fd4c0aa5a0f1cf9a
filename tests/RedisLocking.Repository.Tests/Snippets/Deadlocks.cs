using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/deadlocks.md.</summary>
internal static class Deadlocks
{
    public static async Task TransferAsync(ILockProvider locks, LockName from, LockName to, Func<Task> transferAsync, CancellationToken ct)
    {
        #region deadlock-retry
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await using var first = await locks.Mutex(from).AcquireAsync(TimeSpan.FromSeconds(30), ct);
                await using var second = await locks.Mutex(to).AcquireAsync(TimeSpan.FromSeconds(30), ct);
                await transferAsync();
                return;
            }
            catch (LockDeadlockException) when (attempt < 3)
            {
                // The first lock is released here, so the other caller continues.
            }
        }
        #endregion
    }

    public static void Register(IServiceCollection services)
    {
        #region deadlock-rules
        services.AddRedisLocking("localhost:6379", options =>
        {
            options.Deadlocks.Order = ["customer:", "order:"];      // customers first, then orders, then all others
            options.Deadlocks.Recursion = LockRuleAction.Refuse;    // no flow asks for a lock that it holds
        });
        #endregion
    }
}
