using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

/// <summary>The base class for tests of the fence that are specific to SQL Server.</summary>
public abstract class SqlServerShopTest(Databases databases) : LockedShopTest(databases, Provider.SqlServer)
{
    /// <summary>Gets the number of warnings that a lease was checked before some SQL, but not together with its writes.</summary>
    protected int UnguardedSqlWarnings => Log.CountEvent(LogEventIds.UnguardedSql);

    /// <summary>Records the token of a newer holder. It doesn't access any product, so it doesn't wait for the test's writes.</summary>
    protected Task RecordNewerTokenAsync(ILockLease newerLease) => Database.CommitElsewhereAsync(newerLease);
}
