using System.Collections.Concurrent;
using Microsoft.Data.SqlClient;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Represents the SQL Server that the user provides. It outlives the tests, so their databases are dropped at the end.</summary>
internal sealed class ProvidedSqlServer(string connectionString) : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _reserved = [];

    public static bool HasMultipleActiveResultSets => new SqlConnectionStringBuilder(SqlServerSettings.ConnectionString).MultipleActiveResultSets;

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

    /// <summary>Returns the connection string of a database for EF Core to create.</summary>
    public string Reserve(string name)
    {
        Assert.SkipWhen(connectionString.Length == 0, SqlServerSettings.NoServerReason);
        var database = new SqlConnectionStringBuilder(connectionString) { InitialCatalog = name };
        _reserved.Enqueue(name);
        return database.ConnectionString;
    }

    /// <summary>Applies the requested <c>READ_COMMITTED_SNAPSHOT</c> setting, which EF Core turns on when it creates a database.</summary>
    public async Task ConfigureAsync(DbContext created)
    {
        var connection = (SqlConnection)created.Database.GetDbConnection();
        SqlConnection.ClearPool(connection);
        await ExecuteAsync(SqlServerSettings.GetConfigureSql(connection.Database));
    }

    public async ValueTask DisposeAsync()
    {
        List<Exception> failures = [];
        while (_reserved.TryDequeue(out var name))
        {
            var failure = await Record.ExceptionAsync(() => ExecuteAsync(GetDropDatabaseSql(name)));
            if (failure is not null)
                failures.Add(new InvalidOperationException($"The test database {name} could not be dropped.", failure));
        }

        if (failures.Count > 0)
            throw new AggregateException(failures);
    }

    private async Task ExecuteAsync(string sql)
    {
        await using var connection = new SqlConnection(connectionString);
        await connection.OpenAsync();
        await using var command = new SqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }
}
