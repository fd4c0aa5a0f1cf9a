namespace RedisLocking.TestSupport;

/// <summary>Runs PgBouncer in transaction mode on a loopback port, in front of a <see cref="PostgresServer"/>.</summary>
public sealed class PgBouncer : IAsyncDisposable
{
    private const string SettingsFile = "pgbouncer.ini";

    private readonly string _program = PostgresProgram.Find("pgbouncer", package: "pgbouncer");
    private readonly string _directory = Directory.CreateTempSubdirectory("redis-locking-pgbouncer-").FullName;
    private ServerProcess? _process;

    private PgBouncer()
    {
    }

    /// <summary>Gets the port that the pooler listens on.</summary>
    public int Port { get; } = LoopbackPort.Pick();

    /// <summary>Starts the pooler, and waits until it accepts connections.</summary>
    /// <param name="serverPort">The loopback port of PostgreSQL.</param>
    /// <param name="poolSize">The number of server connections for each database.</param>
    public static async Task<PgBouncer> StartAsync(int serverPort, int poolSize)
    {
        var pooler = new PgBouncer();
        try
        {
            await pooler.StartProcessAsync(serverPort, poolSize);
            return pooler;
        }
        catch
        {
            await pooler.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the pooler and deletes its files.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task StartProcessAsync(int serverPort, int poolSize)
    {
        var settings =
            $"""
            [databases]
            * = host=127.0.0.1 port={serverPort} user=postgres

            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {Port}
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            default_pool_size = {poolSize}
            max_client_conn = 500
            """;
        await File.WriteAllTextAsync(Path.Combine(_directory, SettingsFile), settings);
        await PostgresProgram.SetOwnerAsync(_directory, TestTimeouts.LongOperation);

        _process = ServerProcess.Start(_directory, PostgresProgram.CreateCommand(_program, SettingsFile));
        await Eventually.BecomesTrueAsync(
            () => _process.HasExited || _process.Log.Contains("process up", StringComparison.Ordinal), "PgBouncer has started", TestTimeouts.LongOperation);
        if (_process.HasExited)
            throw new InvalidOperationException($"PgBouncer exited during startup. Log:{Environment.NewLine}{_process.Log}");
    }
}
