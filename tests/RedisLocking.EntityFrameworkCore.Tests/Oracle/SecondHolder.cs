namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Simulates the next holder of a lock. It uses a separate lock provider with higher tokens, so the first holder never detects its loss.</summary>
/// <param name="application">The services of its process.</param>
/// <param name="fencing">How it is fenced.</param>
/// <param name="shop">The database of the first holder.</param>
internal sealed class SecondHolder(Func<IServiceProvider> application, Fencing fencing, Shop shop)
{
    // The leases and the TransactionScope of the first holder must not flow into it.
    private readonly ExecutionContext _outerContext = ExecutionContext.Capture()!;

    public Shop Shop => shop;

    /// <summary>Returns the rows that it has seen under the lock, or null if it would have to wait.</summary>
    public string? TryRead(int number, bool mayWait)
    {
        if (!mayWait && shop.HasSqliteWriter())
            return null;

        Task<string?> reading = null!;
        ExecutionContext.Run(_outerContext, _ => reading = TryReadAsync(number, mayWait), state: null);
        return reading.GetAwaiter().GetResult();
    }

    private async Task<string?> TryReadAsync(int number, bool mayWait)
    {
        await using var scope = application().CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<OracleDb>();
        db.Database.SetConnectionString(shop.Database.ConnectionString);
        if (!mayWait && shop.Database.Provider != Provider.Sqlite)
        {
            await db.Database.OpenConnectionAsync();
            await TestDatabase.ExecuteScalarAsync(db, Drivers.GetNoWaitSql(shop.Database.Provider));
        }

        string? rows = null;
        try
        {
            await ExecutionMode.SendAsync(scope.ServiceProvider, fencing == Fencing.FencedAttribute, number, async () =>
            {
                // The first query under the lock records the fencing token, which stops the first holder.
                await db.Sales.CountAsync();
                rows = shop.ReadRows();
            });
            return rows;
        }
        catch (Exception failure) when (!mayWait && Outcome.GetCauses(failure).Any(Drivers.IsLockTimeout))
        {
            return null;
        }
    }
}
