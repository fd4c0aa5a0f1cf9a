using System.Data.Common;
using Dapper;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

internal sealed class NpgsqlDriver(PostgresServerFixture postgres) : Driver
{
    public override SqlFenceDialect Dialect => SqlFenceDialect.PostgreSql;

    public override DbProviderFactory Factory => NpgsqlFactory.Instance;

    public override string AutoIncrementType => "bigserial";

    public override string ReadIdleLimitSql => "SHOW idle_in_transaction_session_timeout";

    public override string SetIdleLimitSql => "SET idle_in_transaction_session_timeout = '1min'";

    public override async Task<string> CreateAsync(string name)
    {
        await ExecuteAsync(postgres.Server.ConnectionString, $"CREATE SCHEMA {name}");
        return $"{postgres.Server.ConnectionString};Search Path={name};Application Name={name};Command Timeout=120;Timeout=120";
    }

    // The pool belongs to the data source.
    public override Task RemoveAsync(DbConnection closed, string name) => Task.CompletedTask;

    public override string DaysAgo(int days) => $"now() - interval '{days} days'";

    public override Task<int> CountWaitingAsync(DbConnection connection) =>
        connection.ExecuteScalarAsync<int>(
            "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND application_name = current_setting('application_name')");
}
