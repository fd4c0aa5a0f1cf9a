using System.Collections.Concurrent;
using Microsoft.Data.SqlClient;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Represents the SQL Server in <c>SQLSERVER_CONNECTION_STRING</c>. It outlives the tests, so their databases are dropped at the end.</summary>
internal sealed class ProvidedSqlServer : IAsyncDisposable
{
    private readonly string _connectionString = Environment.GetEnvironmentVariable("SQLSERVER_CONNECTION_STRING")?.Trim() ?? "";
    private readonly ConcurrentQueue<string> _reserved = [];

    /// <summary>
    /// Returns SQL that kills a session and waits for it to exit, because <c>KILL</c> returns immediately. The next connection can get the same session ID.
    /// </summary>
    public static string GetKillSessionSql(short session) =>
        $"""
        DECLARE @connection uniqueidentifier = (SELECT TOP (1) connection_id FROM sys.dm_exec_connections WHERE session_id = {session});
        KILL {session};
        WHILE EXISTS (SELECT 1 FROM sys.dm_exec_connections WHERE connection_id = @connection) WAITFOR DELAY '00:00:00.010';
        """;

    public static string GetDropDatabaseSql(string name) =>
        $"IF DB_ID(N'{name}') IS NOT NULL BEGIN ALTER DATABASE {name} SET SINGLE_USER WITH ROLLBACK IMMEDIATE; DROP DATABASE {name}; END";

    /// <summary>
    /// Returns the connection string of a database for EF Core to create. EF Core turns on <c>READ_COMMITTED_SNAPSHOT</c>, so a test can read while another
    /// transaction is open.
    /// </summary>
    public string Reserve(string name)
    {
        Assert.SkipWhen(_connectionString.Length == 0, "Set SQLSERVER_CONNECTION_STRING to run this on a SQL Server.");
        var database = new SqlConnectionStringBuilder(_connectionString) { InitialCatalog = name, MultipleActiveResultSets = false };
        _reserved.Enqueue(name);
        return database.ConnectionString;
    }

    public async ValueTask DisposeAsync()
    {
        if (_reserved.IsEmpty)
            return;

        SqlConnection.ClearAllPools();
        await using var connection = new SqlConnection(_connectionString);
        await connection.OpenAsync();
        while (_reserved.TryDequeue(out var name))
        {
            await using var command = new SqlCommand(GetDropDatabaseSql(name), connection);
            await command.ExecuteNonQueryAsync();
        }
    }
}
