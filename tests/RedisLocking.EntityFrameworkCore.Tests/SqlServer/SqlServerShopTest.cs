using RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

/// <summary>A test of <c>GuardOwnTransactions</c> for a case that only SQL Server has.</summary>
public abstract class SqlServerShopTest(Databases databases) : LockedShopTest(databases, Provider.SqlServer)
{
    /// <summary>How often the log says that a lease was checked before some SQL, but not together with its writes.</summary>
    protected int UnguardedSqlWarnings => Log.CountEvent(105);

    /// <summary>Lets a later holder claim the lock. It touches no product, so it waits for no write of the test.</summary>
    protected async Task OvertakeAsync(ILockLease later)
    {
        await using var db = Database.NewShop();
        await using var transaction = await db.Database.BeginTransactionAsync();
        await db.GuardAsync(later);
        await transaction.CommitAsync();
    }
}
