using System.Collections.Concurrent;
using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(Databases))]

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

public enum Provider
{
    PostgreSql,
    MySqlConnector,
    MySqlData,
    Sqlite,
    SqlServer,
}

/// <summary>Provides the database servers for the tests. Each starts on first use, except SQL Server, which the user provides.</summary>
public sealed class Databases : IAsyncDisposable
{
    private readonly Lazy<Task<PostgresServer>> _postgres = new(PostgresServer.StartAsync);
    private readonly Lazy<Task<MySqlServer>> _mySql = new(MySqlServer.StartAsync);
    private readonly ProvidedSqlServer _sqlServer = new(SqlServerSettings.ConnectionString);
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("redis-locking-ef-");
    private readonly ConcurrentDictionary<Type, Task<TestDatabase>> _byTestClass = [];

    /// <summary>Returns the settings for a database that doesn't exist yet.</summary>
    public async Task<TestDatabase> NewAsync(Provider provider)
    {
        RunningTest.RequireTier(provider == Provider.Sqlite ? TestTier.Unit : TestTier.System, "uses a database server");
        if (provider == Provider.MySqlData)
        {
            var mySql = await _mySql.Value;
            Assert.SkipWhen(mySql.IsMariaDb, "MySql.Data cannot connect to MariaDB: run tests/run.sh databases.");
        }

        var name = $"shop_{Guid.NewGuid():N}";
        switch (provider)
        {
            case Provider.PostgreSql:
                var postgres = await _postgres.Value;
                return new(provider, $"{postgres.ConnectionString};Database={name}");
            case Provider.Sqlite:
                return new(provider, $"Data Source={Path.Combine(_files.FullName, name)}");
            case Provider.SqlServer:
                return new(provider, _sqlServer.Reserve(name));
            default:
                var server = await _mySql.Value;
                return new(provider, $"{server.ConnectionString};Database={name}", server.IsMariaDb);
        }
    }

    /// <summary>Returns the database of a test class, with the tables of a context. The tests of a class run sequentially.</summary>
    public Task<TestDatabase> GetForClassAsync(Provider provider, Type testClass, Func<TestDatabase, DbContext> create) =>
        _byTestClass.GetOrAdd(testClass, async _ =>
        {
            var database = await NewAsync(provider);
            await using var db = create(database);
            await db.Database.EnsureCreatedAsync();
            if (provider == Provider.SqlServer)
                await _sqlServer.ConfigureAsync(db);
            return database;
        });

    public async ValueTask DisposeAsync()
    {
        if (_postgres.IsValueCreated)
        {
            var postgres = await _postgres.Value;
            await postgres.DisposeAsync();
        }

        if (_mySql.IsValueCreated)
        {
            var mySql = await _mySql.Value;
            await mySql.DisposeAsync();
        }

        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        _files.Delete(recursive: true);
        await _sqlServer.DisposeAsync();
    }
}
