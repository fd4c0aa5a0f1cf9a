using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

/// <summary>One process with two fenced context types and one unfenced type. On PostgreSQL and MySQL, its statements fail instead of waiting.</summary>
internal sealed class RaceServer : IAsyncDisposable
{
    private readonly WarningLog _log = new();

    public RaceServer(TestLocks locks, TestDatabase database, bool recordsOnAcquire)
    {
        Locks = locks;
        Database = database.Provider == Provider.PostgreSql
            ? database with { ConnectionString = $"{database.ConnectionString};Options=-c lock_timeout=1" }
            : database;
        Services = new ServiceCollection().AddSingleton<ILoggerFactory>(_log).AddLogging().AddTestLocking(locks)
            .AddDbContextFactory<ShopDb>(Configure).AddDbContext<ModuleDb>(Configure).AddDbContext<ReportDb>(Configure)
            .AddFence<ShopDb>(options => options.RecordTokenOnAcquire = recordsOnAcquire)
            .AddFence<ModuleDb>()
            .BuildServiceProvider(validateScopes: true);
    }

    public ServiceProvider Services { get; }

    public TestLocks Locks { get; }

    public TestDatabase Database { get; }

    /// <summary>Gets the event IDs of the library's warnings. Each is logged only once for a message type.</summary>
    public IReadOnlyCollection<int> Warnings => _log.Ids;

    public ValueTask DisposeAsync() => Services.DisposeAsync();

    /// <summary>Applies the settings that a connection string can't contain.</summary>
    public static async Task PrepareAsync(DbConnection connection)
    {
        Drivers.DisableDiskSync(connection);
        if (connection is not MySqlConnector.MySqlConnection)
            return;

        await using var command = connection.CreateCommand();
        command.CommandText = Drivers.GetNoWaitSql(Provider.MySqlConnector);
        await command.ExecuteNonQueryAsync();
    }

    private void Configure(DbContextOptionsBuilder options)
    {
        Database.Configure(options);
        if (Database.Provider != Provider.PostgreSql)
            options.AddInterceptors(ConnectionSettings.Instance);
    }

    private sealed class ConnectionSettings : IDbConnectionInterceptor
    {
        public static ConnectionSettings Instance { get; } = new();

        public Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default) =>
            PrepareAsync(connection);
    }
}
