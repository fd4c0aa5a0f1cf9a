using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>The code for startup work and synchronous callers in docs/locks/locks.md and its details page.</summary>
internal static class LockRecipes
{
    public static async Task MigrateAsync(WebApplicationBuilder builder)
    {
        #region startup-migration
        var app = builder.Build();
        var locks = app.Services.GetRequiredService<ILockProvider>();
        await locks.Mutex("migration").RunAsync(TimeSpan.FromMinutes(10), async (lease, ct) =>
        {
            await using var scope = app.Services.CreateAsyncScope();
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.MigrateAsync(ct);
        });
        await app.RunAsync();
        #endregion
    }

    public static void Register(WebApplicationBuilder builder)
    {
        #region synchronous-register
        builder.AddRedisLocks();
        builder.Services.AddDistributedLockProviders();
        #endregion
    }

    public static void Acquire(IDistributedLockProvider provider)
    {
        #region synchronous-acquire
        using (provider.AcquireLock("import", TimeSpan.FromSeconds(5)))
            Import();
        #endregion
    }

    private static void Import() => File.WriteAllText("imported.txt", "");

    public sealed class ShopDb : DbContext;
}
