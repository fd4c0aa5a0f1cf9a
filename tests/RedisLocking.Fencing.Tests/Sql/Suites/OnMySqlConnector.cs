using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The contracts on MariaDB or MySQL, with MySqlConnector.</summary>
public static class OnMySqlConnector
{
    [Tier.System]
    public sealed class GuardTests(MySqlServerFixture mySql) : GuardContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class RejectedTransactionTests(MySqlServerFixture mySql) : RejectedTransactionContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class TableTests(MySqlServerFixture mySql) : TableContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class ResponseStoreTests(MySqlServerFixture mySql) : SqlResponseStoreContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class ConcurrencyTests(MySqlServerFixture mySql) : ConcurrencyContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class HistoryTests(MySqlServerFixture mySql) : HistoryContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class ScopeTests(MySqlServerFixture mySql) : ScopeContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class IdleLimitTests(MySqlServerFixture mySql) : IdleLimitContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class SnapshotTests(MySqlServerFixture mySql) : SnapshotContract(MySqlDriver.ForMySqlConnector(mySql));

    [Tier.System]
    public sealed class MySqlTests(MySqlServerFixture mySql) : MySqlContract(MySqlDriver.ForMySqlConnector(mySql));
}
