using System.Data.Common;
using Dapper;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>A database and the driver that talks to it: all that the contracts need to know about them.</summary>
public abstract class Driver
{
    public abstract SqlFenceDialect Dialect { get; }

    public abstract DbProviderFactory Factory { get; }

    /// <summary>The type of a key that counts up.</summary>
    public abstract string Counter { get; }

    /// <summary>Creates a place for the tables of one test, and returns its connection string.</summary>
    public abstract Task<string> CreateAsync(string name);

    /// <summary>Closes the pooled connections, and removes what would outlive the tests.</summary>
    public abstract Task RemoveAsync(DbConnection closed, string name);

    /// <summary>An expression for an earlier time.</summary>
    public abstract string DaysAgo(int days);

    /// <summary>A schema other than the default one.</summary>
    public virtual async Task<string> CreateSchemaAsync(DbConnection connection, string name)
    {
        await connection.ExecuteAsync($"CREATE SCHEMA {name}");
        return name;
    }

    /// <summary>How many statements of the test wait for a lock.</summary>
    public abstract Task<int> CountWaitingAsync(DbConnection connection);

    /// <summary>Opens a connection whose statements wait for a lock for one second.</summary>
    public virtual Task<DbConnection> OpenImpatientAsync(string connectionString) => OpenAsync($"{connectionString};Command Timeout=1");

    /// <summary>The setting that ends an idle transaction.</summary>
    public virtual string ReadIdleLimit => throw new NotSupportedException();

    /// <summary>Sets it to a minute for the connection.</summary>
    public virtual string SetIdleLimit => throw new NotSupportedException();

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
