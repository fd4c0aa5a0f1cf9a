using System.Data.Common;
using Dapper;
using Microsoft.Data.SqlClient;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Uses the SQL Server in <c>SQLSERVER_CONNECTION_STRING</c>. Each test creates a database there, and drops it afterward.</summary>
internal sealed class SqlClientDriver : Driver
{
    public override SqlFenceDialect Dialect => SqlFenceDialect.SqlServer;

    public override DbProviderFactory Factory => SqlClientFactory.Instance;

    public override string AutoIncrementType => "bigint IDENTITY";

    private static string Server => Environment.GetEnvironmentVariable("SQLSERVER_CONNECTION_STRING")?.Trim() ?? "";

    // With row versioning, as in Azure SQL and in databases that EF Core creates, a test can read while another transaction is open.
    public override async Task<string> CreateAsync(string name)
    {
        Assert.SkipWhen(Server.Length == 0, "Set SQLSERVER_CONNECTION_STRING to run this on a SQL Server.");
        await ExecuteAsync(Server, $"CREATE DATABASE {name}");
        await ExecuteAsync(Server, $"ALTER DATABASE {name} SET READ_COMMITTED_SNAPSHOT ON");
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
