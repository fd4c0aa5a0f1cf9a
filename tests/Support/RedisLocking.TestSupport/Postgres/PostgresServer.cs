using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Runs a dedicated PostgreSQL server with an empty cluster on a loopback port. Disposing it deletes its data.</summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private const string ReadyMessage = "database system is ready to accept connections";
    private const int MaxStartAttempts = 10;

    private readonly string _program = PostgresProgram.Find("postgres");
    private readonly string _initdb = PostgresProgram.Find("initdb");
    private readonly string _directory = Directory.CreateTempSubdirectory("redis-locking-pg-").FullName;
    private readonly bool _isDurable;
    private ServerProcess? _process;

    private PostgresServer(bool isDurable) => _isDurable = isDurable;

    /// <summary>Gets the port that the server listens on.</summary>
    public int Port { get; private set; }

    /// <summary>Gets an Npgsql connection string for the superuser.</summary>
    public string ConnectionString => $"Host=127.0.0.1;Port={Port.ToString(CultureInfo.InvariantCulture)};Username=postgres;Database=postgres";

    /// <summary>Gets the process ID of the server.</summary>
    public int ProcessId => _process?.Id ?? throw new InvalidOperationException("The PostgreSQL server is not running.");

    /// <summary>Creates a cluster, starts a server, and waits until it accepts connections.</summary>
    /// <exception cref="InvalidOperationException">PostgreSQL isn't installed or failed to start.</exception>
    public static Task<PostgresServer> StartAsync() => StartCoreAsync(isDurable: false);

    /// <summary>Starts a server like <see cref="StartAsync"/>, whose commits wait for the disk as they do by default.</summary>
    public static Task<PostgresServer> StartDurableAsync() => StartCoreAsync(isDurable: true);

    /// <summary>Stops the server and deletes its data.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (Directory.Exists(_directory))
            Directory.Delete(_directory, recursive: true);
    }

    private static async Task<PostgresServer> StartCoreAsync(bool isDurable)
    {
        var server = new PostgresServer(isDurable);
        try
        {
            await PostgresProgram.SetOwnerAsync(server._directory, TestTimeouts.LongOperation);
            await PostgresProgram.RunAsync(
                server._directory,
                PostgresProgram.CreateCommand(
                    server._initdb, "--pgdata", "data", "--username", "postgres", "--auth", "trust", "--encoding", "UTF8", "--locale", "C", "--no-sync"),
                TestTimeouts.LongOperation);
            for (var attempt = 1; attempt <= MaxStartAttempts; attempt++)
            {
                server.Port = LoopbackPort.Pick();
                if (await server.TryStartAsync())
                    return server;
            }

            throw new InvalidOperationException($"Could not find a free port for PostgreSQL in {MaxStartAttempts} attempts.");
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    // Returns false if the port is in use, and throws for any other failure.
    private async Task<bool> TryStartAsync()
    {
        _process = ServerProcess.Start(_directory, PostgresProgram.CreateCommand([_program, "-D", "data", .. GetSettings()]));
        var deadline = DateTime.UtcNow + TestTimeouts.LongOperation;
        while (!_process.Log.Contains(ReadyMessage, StringComparison.Ordinal))
        {
            if (_process.HasExited)
            {
                if (!_process.Log.Contains("Address already in use", StringComparison.Ordinal))
                    throw new InvalidOperationException($"PostgreSQL exited during startup. Log:{Environment.NewLine}{_process.Log}");
                await StopAsync();
                return false;
            }

            if (DateTime.UtcNow > deadline)
            {
                throw new TimeoutException(
                    $"PostgreSQL on port {Port} was not ready after {TestTimeouts.LongOperation.TotalSeconds} s; its log:{Environment.NewLine}{_process.Log}");
            }

            await Task.Delay(20);
        }

        return true;
    }

    private async Task StopAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            await process.QuitAsync();
            await process.DisposeAsync();
        }
    }

    private IEnumerable<string> GetSettings()
    {
        // The data is discarded after the test run, so disk synchronization is normally disabled.
        string[] diskSettings = _isDurable ? [] : ["fsync=off", "synchronous_commit=off", "full_page_writes=off"];
        string[] settings =
        [
            $"port={Port.ToString(CultureInfo.InvariantCulture)}", "listen_addresses=127.0.0.1", "unix_socket_directories=", "max_connections=300",
            "shared_buffers=32MB", .. diskSettings,
        ];
        return settings.SelectMany(setting => new[] { "-c", setting });
    }
}
