using System.Data;
using System.Data.Common;
using System.Text;
using Dapper;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Provides the tables of one test: a table to write to and, by default, the fence table and the response table.</summary>
internal sealed class TestDatabase : IAsyncDisposable
{
    private readonly Driver _driver;

    private TestDatabase(Driver driver, string name, string connectionString)
    {
        _driver = driver;
        Name = name;
        ConnectionString = connectionString;
        Source = driver.Factory.CreateDataSource(connectionString);
        Fence = new SqlFence(dialect: driver.Dialect);
        ResponseStore = new SqlAnswerStore(Source, driver.Dialect);
    }

    public string Name { get; }

    public string ConnectionString { get; }

    public DbDataSource Source { get; }

    public SqlFence Fence { get; }

    public SqlAnswerStore ResponseStore { get; }

    public static async Task<TestDatabase> CreateAsync(Driver driver, bool withTables = true)
    {
        var name = $"t{Guid.NewGuid():N}";
        var connectionString = await driver.CreateAsync(name);
        var database = new TestDatabase(driver, name, connectionString);
        try
        {
            await database.CreateTablesAsync(withTables);
            return database;
        }
        catch
        {
            // A server that the user provides outlives the tests.
            await database.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates a database in which another holder has recorded token 2.</summary>
    public static async Task<TestDatabase> CreateWithFenceRowAsync(Driver driver)
    {
        var database = await CreateAsync(driver);
        await database.GuardAsync(new TestLease("order:42", 2, "another"));
        return database;
    }

    public async Task<DbConnection> OpenAsync() => await Source.OpenConnectionAsync();

    /// <summary>Begins a transaction, by default at the level that the driver chooses.</summary>
    public async Task<Writer> BeginAsync(IsolationLevel isolation = IsolationLevel.Unspecified)
    {
        var connection = await OpenAsync();
        var transaction = await connection.BeginTransactionAsync(isolation);
        return new Writer(connection, transaction);
    }

    /// <summary>Commits a transaction that contains only the guard.</summary>
    public async Task GuardAsync(ILockLease lease, SqlFence? fence = null)
    {
        await using var writer = await BeginAsync();
        await (fence ?? Fence).GuardAsync(writer.Transaction, lease).WithTestTimeout();
        await writer.CommitAsync();
    }

    /// <summary>Commits a guarded write.</summary>
    public async Task WriteAsync(ILockLease lease)
    {
        await using var writer = await BeginAsync();
        await Fence.GuardAsync(writer.Transaction, lease).WithTestTimeout();
        await writer.WriteAsync(lease);
        await writer.CommitAsync();
    }

    public async Task ExecuteAsync(string sql)
    {
        await using var connection = await OpenAsync();
        await connection.ExecuteAsync(sql);
    }

    public async Task<long> CountAsync(string table)
    {
        await using var connection = await OpenAsync();
        return await connection.ExecuteScalarAsync<long>($"SELECT count(*) FROM {table}");
    }

    /// <summary>Returns the committed tokens in the order in which they were written.</summary>
    public async Task<IReadOnlyList<long>> ReadTokensAsync(string resource = "order:42")
    {
        await using var connection = await OpenAsync();
        return [.. await connection.QueryAsync<long>("SELECT token FROM writes WHERE resource = @resource ORDER BY seq", new { resource })];
    }

    /// <summary>Returns each row of the fence table in the format <c>resource token lease</c>.</summary>
    public async Task<IReadOnlyList<string>> ReadFencesAsync()
    {
        await using var connection = await OpenAsync();
        var rows = await connection.QueryAsync("SELECT resource, token, lease_id FROM lock_fence ORDER BY resource");
        return [.. rows.Cast<IDictionary<string, object>>().Select(row => string.Join(' ', row.Values.Select(DecodeIfBinary)))];

        static object DecodeIfBinary(object value) => value is byte[] bytes ? Encoding.UTF8.GetString(bytes) : value;
    }

    /// <summary>Waits until the given number of statements are blocked by another transaction's lock.</summary>
    public Task WaitUntilBlockedAsync(int count = 1) => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var connection = await OpenAsync();
            return await _driver.CountWaitingAsync(connection) == count;
        },
        $"{count} statements wait for a lock");

    public async ValueTask DisposeAsync()
    {
        await using var closed = Source.CreateConnection();
        await Source.DisposeAsync();
        await _driver.RemoveAsync(closed, Name);
    }

    private async Task CreateTablesAsync(bool withLockingTables)
    {
        await using var connection = await OpenAsync();
        await connection.ExecuteAsync($"CREATE TABLE writes (seq {_driver.AutoIncrementType} PRIMARY KEY, resource varchar(100), token bigint)");
        if (withLockingTables)
        {
            await Fence.EnsureTableAsync(connection);
            await connection.ExecuteAsync(ResponseStore.CreateTableScript);
        }
    }
}
