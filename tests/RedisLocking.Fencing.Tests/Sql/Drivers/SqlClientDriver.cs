using System.Data.Common;
using Dapper;
using Microsoft.Data.SqlClient;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Uses the SQL Server in <c>SQLSERVER_CONNECTION_STRING</c>. Each test creates a database there, and drops it afterward.</summary>
internal sealed class SqlClientDriver : Driver
{
    public override SqlFenceDialect Dialect => SqlFenceDialect.SqlServer;

    public override DbProviderFactory Factory => SqlClientFactory.Instance;

    public override string AutoIncrementType => "bigint IDENTITY";

    private static string Server => SqlServerSettings.ConnectionString;

    public override async Task<string> CreateAsync(string name)
    {
        Assert.SkipWhen(Server.Length == 0, SqlServerSettings.NoServerReason);
        var configure = SqlServerSettings.GetConfigureSql(name); // Validates the settings before anything is created.
        await ExecuteAsync(Server, $"CREATE DATABASE {name}");
        await ExecuteAsync(Server, configure);
        return new SqlConnectionStringBuilder(Server) { InitialCatalog = name }.ConnectionString;
    }

    public override Task RemoveAsync(DbConnection closed, string name)
    {
        SqlConnection.ClearPool((SqlConnection)closed);
        return ExecuteAsync(Server, $"ALTER DATABASE {name} SET SINGLE_USER WITH ROLLBACK IMMEDIATE; DROP DATABASE {name}");
    }

    public override string DaysAgo(int days) => $"DATEADD(day, -{days}, SYSUTCDATETIME())";

    public override Task<int> CountWaitingAsync(DbConnection connection) =>
        connection.ExecuteScalarAsync<int>("SELECT count(*) FROM sys.dm_exec_requests WHERE blocking_session_id <> 0 AND database_id = DB_ID()");
}
