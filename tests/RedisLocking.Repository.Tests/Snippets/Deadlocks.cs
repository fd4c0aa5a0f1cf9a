using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code of docs/locks/deadlocks.md.</summary>
internal static class Deadlocks
{
    public static async Task TransferAsync(ILockProvider locks, string from, string to, Func<Task> transferAsync, CancellationToken ct)
    {
        #region deadlock-retry
        string[] names = [from, to];
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await using var first = await locks.Mutex(names[0]).AcquireAsync(TimeSpan.FromSeconds(30), ct);
                await using var second = await locks.Mutex(names[1]).AcquireAsync(TimeSpan.FromSeconds(2), ct);
                await transferAsync();
                return;
            }
            catch (LockConflictException) when (attempt < 10)   // Includes LockDeadlockException.
            {
                // The first lock has been released. Retries use the same order, so they can't deadlock with each other.
                Array.Sort(names, StringComparer.Ordinal);
            }
        }
        #endregion
    }

    public static void Register(IHostApplicationBuilder builder)
    {
        #region deadlock-rules
        builder.AddRedisLocks(configure: options =>
        {
            options.Deadlocks.Order = ["customer:", "order:"];   // Customers, then orders, then all other locks.
            options.Deadlocks.Recursion = LockRuleAction.Refuse;
        });
        #endregion
    }
}
