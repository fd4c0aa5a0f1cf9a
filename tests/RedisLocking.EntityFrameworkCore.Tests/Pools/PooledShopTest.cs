using Npgsql;
using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Pools;

/// <summary>Specifies which pool limits the number of connections to PostgreSQL.</summary>
public enum Pool
{
    Driver,
    PgBouncer,
    Both,
}

/// <summary>The base class for tests with more requests than database connections.</summary>
public abstract class PooledShopTest(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    protected const int BurstSize = 24;

    protected async Task<TestDatabase> ConnectThroughAsync(Pool pool, int size = 3)
    {
        var settings = new NpgsqlConnectionStringBuilder(Database.ConnectionString) { GssEncryptionMode = GssEncryptionMode.Disable, Timeout = 60 };
        if (pool != Pool.PgBouncer)
            settings.MaxPoolSize = size;
        if (pool != Pool.Driver)
        {
            var pooler = DisposeAfterTest(await PgBouncer.StartAsync(settings.Port, size));
            settings.Port = pooler.Port;
            settings.NoResetOnClose = true;

            // A later pooler can have the same port, and must not get this test's client connections.
            settings.ApplicationName = $"test-{Id}";
        }

        return Database with { ConnectionString = settings.ConnectionString };
    }

    /// <summary>Sends concurrent requests, each with a new product ID, and returns how many of these products exist afterward.</summary>
    protected async Task<int> SendBurstAsync(Func<int, Task> insert)
    {
        List<int> ids = [.. Enumerable.Range(0, BurstSize).Select(_ => NewId())];
        await Task.WhenAll(ids.Select(insert));

        await using var db = Database.NewShop();
        return await db.Products.CountAsync(product => ids.Contains(product.Id));
    }
}
