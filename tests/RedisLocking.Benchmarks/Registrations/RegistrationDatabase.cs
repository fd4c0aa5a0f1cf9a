using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Provides the databases of the compared applications. Disposing it deletes them.</summary>
internal abstract class RegistrationDatabase : IAsyncDisposable
{
    /// <summary>Gets the proxy that adds latency to the database server, or null if there's no server.</summary>
    public LatencyProxy? Network { get; private init; }

    public static async Task<RegistrationDatabase> StartAsync(DatabaseKind kind, TimeSpan latency)
    {
        switch (kind)
        {
            case DatabaseKind.PostgreSql:
                // Commits wait for the disk as they do in production, because the fence adds a commit.
                var postgres = await PostgresServer.StartDurableAsync();
                return new PostgreSql(postgres) { Network = LatencyProxy.Start(postgres.Port, latency) };
#if EFCORE10
            case DatabaseKind.MariaDb:
                var mariaDb = await MySqlServer.StartAsync();
                return new MariaDb(mariaDb) { Network = LatencyProxy.Start(mariaDb.Port, latency) };
#endif
            default:
                return new Sqlite();
        }
    }

    /// <summary>Configures a context to use the database with the specified name.</summary>
    public abstract void Configure(DbContextOptionsBuilder options, string name);

    public async ValueTask DisposeAsync()
    {
        Network?.Dispose();
        await DeleteAsync();
    }

    protected abstract ValueTask DeleteAsync();

    private sealed class PostgreSql(PostgresServer server) : RegistrationDatabase
    {
        public override void Configure(DbContextOptionsBuilder options, string name) =>
            options.UseNpgsql($"{server.ConnectionString};Port={Network!.Port};Database={name}");

        protected override ValueTask DeleteAsync() => server.DisposeAsync();
    }

#if EFCORE10
    private sealed class MariaDb(MySqlServer server) : RegistrationDatabase
    {
        private readonly ServerVersion _version = ServerVersion.AutoDetect(server.ConnectionString);

        public override void Configure(DbContextOptionsBuilder options, string name) =>
            options.UseMySql($"{server.ConnectionString};Port={Network!.Port};Database={name}", _version);

        protected override ValueTask DeleteAsync() => server.DisposeAsync();
    }
#endif

    private sealed class Sqlite : RegistrationDatabase
    {
        private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("redis-locking-sqlite-");

        public override void Configure(DbContextOptionsBuilder options, string name) =>
            options.UseSqlite($"Data Source={Path.Combine(_directory.FullName, name)}.db");

        protected override ValueTask DeleteAsync()
        {
            // Pooled connections keep the files open.
            SqliteConnection.ClearAllPools();
            _directory.Delete(recursive: true);
            return ValueTask.CompletedTask;
        }
    }
}
