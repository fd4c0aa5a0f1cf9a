using System.Data.Common;
using Dapper;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Provides the details of a database and its driver that the contract tests need.</summary>
public abstract class Driver
{
    public abstract SqlFenceDialect Dialect { get; }

    public abstract DbProviderFactory Factory { get; }

    /// <summary>Gets the column type of an auto-incrementing key.</summary>
    public abstract string AutoIncrementType { get; }

    /// <summary>Creates a database or schema for one test, and returns its connection string.</summary>
    public abstract Task<string> CreateAsync(string name);

    /// <summary>Closes the pooled connections, and removes what would outlive the tests.</summary>
    /// <param name="closed">A closed connection that identifies the pool.</param>
    /// <param name="name">The name that was passed to <see cref="CreateAsync"/>.</param>
    public abstract Task RemoveAsync(DbConnection closed, string name);

    /// <summary>Returns a SQL expression for a time in the past.</summary>
    public abstract string DaysAgo(int days);

    /// <summary>Creates a schema other than the default one, and returns its name.</summary>
    public virtual async Task<string> CreateSchemaAsync(DbConnection connection, string name)
    {
        await connection.ExecuteAsync($"CREATE SCHEMA {name}");
        return name;
    }

    /// <summary>Returns the number of the test's statements that are waiting for a database lock.</summary>
    public abstract Task<int> CountWaitingAsync(DbConnection connection);

    /// <summary>Opens a connection whose statements wait at most one second for a database lock.</summary>
    public virtual Task<DbConnection> OpenWithShortTimeoutAsync(string connectionString) => OpenAsync($"{connectionString};Command Timeout=1");

    /// <summary>Gets a query for the setting that terminates an idle transaction.</summary>
    public virtual string ReadIdleLimitSql => throw new NotSupportedException();

    /// <summary>Gets a statement that sets the connection's timeout for idle transactions to one minute.</summary>
    public virtual string SetIdleLimitSql => throw new NotSupportedException();

    protected async Task ExecuteAsync(string connectionString, string sql)
    {
        await using var connection = await OpenAsync(connectionString);
        await connection.ExecuteAsync(sql);
    }

    protected async Task<DbConnection> OpenAsync(string connectionString)
    {
        var connection = Factory.CreateConnection()!;
        connection.ConnectionString = connectionString;
        await connection.OpenAsync();
        return connection;
    }
}
