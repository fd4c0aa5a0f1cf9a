using System.Globalization;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Npgsql;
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

    /// <summary>Returns the connection string of the database with the specified name.</summary>
    public abstract string GetConnectionString(string name);

    /// <summary>Returns the CPU time of the server's running processes. Returns NaN except for PostgreSQL on Linux.</summary>
    public virtual Task<double> ReadCpuMicrosecondsAsync() => Task.FromResult(double.NaN);

    public async ValueTask DisposeAsync()
    {
        Network?.Dispose();
        await DeleteAsync();
    }

    protected abstract ValueTask DeleteAsync();

    private sealed class PostgreSql(PostgresServer server) : RegistrationDatabase
    {
        public override void Configure(DbContextOptionsBuilder options, string name) => options.UseNpgsql(GetConnectionString(name));

        public override string GetConnectionString(string name) => $"{server.ConnectionString};Port={Network!.Port};Database={name}";

        public override async Task<double> ReadCpuMicrosecondsAsync()
        {
            if (!OperatingSystem.IsLinux())
                return double.NaN;

            // An autovacuum worker can exit during a turn, which would subtract its time.
            const string sql = "SELECT array_agg(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type <> 'autovacuum worker'";
            await using var connection = new NpgsqlConnection(server.ConnectionString);
            await connection.OpenAsync();
            await using var command = new NpgsqlCommand(sql, connection);
            var processIds = (int[])(await command.ExecuteScalarAsync())!;
            return processIds.Sum(ReadCpuNanoseconds) / 1000.0;
        }

        protected override ValueTask DeleteAsync() => server.DisposeAsync();

        // Process.TotalProcessorTime has a resolution of 10 ms, which is more than one connection uses in a turn.
        private static long ReadCpuNanoseconds(int processId)
        {
            try
            {
                var fields = File.ReadAllText($"/proc/{processId}/schedstat").Split(' ');
                return long.Parse(fields[0], CultureInfo.InvariantCulture);
            }
            catch (IOException)
            {
                // The connection was closed after the query.
                return 0;
            }
        }
    }

#if EFCORE10
    private sealed class MariaDb(MySqlServer server) : RegistrationDatabase
    {
        private readonly ServerVersion _version = ServerVersion.AutoDetect(server.ConnectionString);

        public override void Configure(DbContextOptionsBuilder options, string name) => options.UseMySql(GetConnectionString(name), _version);

        public override string GetConnectionString(string name) => $"{server.ConnectionString};Port={Network!.Port};Database={name}";

        protected override ValueTask DeleteAsync() => server.DisposeAsync();
    }
#endif

    private sealed class Sqlite : RegistrationDatabase
    {
        private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("redis-locking-sqlite-");

        public override void Configure(DbContextOptionsBuilder options, string name) => options.UseSqlite(GetConnectionString(name));

        public override string GetConnectionString(string name) => $"Data Source={Path.Combine(_directory.FullName, name)}.db";

        protected override ValueTask DeleteAsync()
        {
            // Pooled connections keep the files open.
            SqliteConnection.ClearAllPools();
            _directory.Delete(recursive: true);
            return ValueTask.CompletedTask;
        }
    }
}
