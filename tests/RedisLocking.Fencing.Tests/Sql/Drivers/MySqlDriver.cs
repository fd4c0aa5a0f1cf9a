using System.Data.Common;
using Dapper;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Uses MariaDB or MySQL, with either MySqlConnector or MySql.Data.</summary>
internal sealed class MySqlDriver(MySqlServerFixture mySql, DbProviderFactory factory, Func<DbConnection, Task> clearPool, string settings) : Driver
{
    public override SqlFenceDialect Dialect => SqlFenceDialect.MySql;

    public override DbProviderFactory Factory => factory;

    public override string AutoIncrementType => "bigint AUTO_INCREMENT";

    public override string ReadIdleLimitSql => "SELECT CAST(@@session.wait_timeout AS char)";

    public override string SetIdleLimitSql => "SET SESSION wait_timeout = 60";

    // The two drivers are configured to count affected rows differently, and neither resets a pooled connection.
    public static MySqlDriver ForMySqlConnector(MySqlServerFixture mySql) => new(
        mySql,
        MySqlConnector.MySqlConnectorFactory.Instance,
        clearPool: _ => Task.CompletedTask,
        settings: "UseAffectedRows=true;ConnectionReset=false");

    public static MySqlDriver ForMySqlData(MySqlServerFixture mySql) => new(
        mySql,
        MySql.Data.MySqlClient.MySqlClientFactory.Instance,
        clearPool: closed => closed is MySql.Data.MySqlClient.MySqlConnection connection ? connection.ClearPoolAsync(connection) : Task.CompletedTask,
        settings: "UseAffectedRows=false");

    public override async Task<string> CreateAsync(string name)
    {
        Assert.SkipWhen(mySql.Server.IsMariaDb && factory is MySql.Data.MySqlClient.MySqlClientFactory, "MySql.Data needs MySQL: run tests/run.sh databases.");
        await ExecuteAsync(mySql.Server.ConnectionString, $"CREATE DATABASE {name}");
        return $"{mySql.Server.ConnectionString};Database={name};Command Timeout=120;ConnectionTimeout=120;{settings}";
    }

    // Uses the database's limit, because an asynchronous MySql.Data statement hangs when it exceeds its command timeout.
    public override async Task<DbConnection> OpenWithShortTimeoutAsync(string connectionString)
    {
        var connection = await OpenAsync(connectionString);
        await connection.ExecuteAsync("SET innodb_lock_wait_timeout = 1");
        return connection;
    }

    public override Task RemoveAsync(DbConnection closed, string name) => clearPool(closed);

    public override string DaysAgo(int days) => $"UTC_TIMESTAMP(6) - INTERVAL {days} DAY";

    // Uses the InnoDB status, because the information_schema tables aren't refreshed while tests keep reading them.
    public override async Task<int> CountWaitingAsync(DbConnection connection)
    {
        string status = (await connection.QuerySingleAsync("SHOW ENGINE INNODB STATUS")).Status;

        // In this section of the status, each entry starts with "---TRANSACTION", and includes "LOCK WAIT" and the database name while it's blocked.
        var transactionList = status[status.IndexOf("LIST OF TRANSACTIONS", StringComparison.Ordinal)..];
        return transactionList
            .Split("---TRANSACTION")
            .Where(entry => entry.Contains("LOCK WAIT", StringComparison.Ordinal))
            .Count(entry => entry.Contains(connection.Database, StringComparison.Ordinal));
    }
}
