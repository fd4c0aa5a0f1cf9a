using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The contracts on MySQL with MySql.Data, which cannot connect to MariaDB.</summary>
public static class OnMySqlData
{
    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class GuardTests(MySqlServerFixture mySql) : GuardContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class RejectedTransactionTests(MySqlServerFixture mySql) : RejectedTransactionContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class TableTests(MySqlServerFixture mySql) : TableContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class ResponseStoreTests(MySqlServerFixture mySql) : SqlResponseStoreContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class ConcurrencyTests(MySqlServerFixture mySql) : ConcurrencyContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class HistoryTests(MySqlServerFixture mySql) : HistoryContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class ScopeTests(MySqlServerFixture mySql) : ScopeContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class IdleLimitTests(MySqlServerFixture mySql) : IdleLimitContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class SnapshotTests(MySqlServerFixture mySql) : SnapshotContract(MySqlDriver.ForMySqlData(mySql));

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class MySqlTests(MySqlServerFixture mySql) : MySqlContract(MySqlDriver.ForMySqlData(mySql));
}
