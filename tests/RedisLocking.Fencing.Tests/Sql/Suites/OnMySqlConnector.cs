using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The contracts on MariaDB or MySQL, with MySqlConnector.</summary>
public static class OnMySqlConnector
{
    [Tier.System]
    public sealed class GuardTests(MySqlServerFixture mySql) : GuardContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class DoomTests(MySqlServerFixture mySql) : DoomContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class TableTests(MySqlServerFixture mySql) : TableContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class ResponseStoreTests(MySqlServerFixture mySql) : SqlResponseStoreContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class ConcurrencyTests(MySqlServerFixture mySql) : ConcurrencyContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class HistoryTests(MySqlServerFixture mySql) : HistoryContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class ScopeTests(MySqlServerFixture mySql) : ScopeContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class IdleLimitTests(MySqlServerFixture mySql) : IdleLimitContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class SnapshotTests(MySqlServerFixture mySql) : SnapshotContract(MySqlDriver.Connector(mySql));

    [Tier.System]
    public sealed class MySqlTests(MySqlServerFixture mySql) : MySqlContract(MySqlDriver.Connector(mySql));
}
