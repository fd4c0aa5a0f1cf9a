using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Runs a dedicated MariaDB or MySQL server, whichever is first in PATH, on a loopback port. Disposing it deletes its data.</summary>
public sealed class MySqlServer : IAsyncDisposable
{
    private readonly string _program = FindProgram();
    private readonly string _directory = Directory.CreateTempSubdirectory("redis-locking-my-").FullName;
    private ServerProcess? _process;

    private MySqlServer()
    {
    }

    /// <summary>Gets the port that the server listens on.</summary>
    public int Port { get; private set; }

    /// <summary>Gets a value indicating whether the server is MariaDB, whose <c>mysqld</c> is a link to <c>mariadbd</c>.</summary>
    public bool IsMariaDb => (File.ResolveLinkTarget(_program, returnFinalTarget: true)?.Name ?? Path.GetFileName(_program)) == "mariadbd";

    /// <summary>Gets an administrator connection string, without a database, for MySqlConnector and MySql.Data.</summary>
    public string ConnectionString =>
        $"Server=127.0.0.1;Port={Port.ToString(CultureInfo.InvariantCulture)};User ID=root;SslMode=Disabled;AllowPublicKeyRetrieval=true";

    /// <summary>Starts a server and waits until it accepts connections.</summary>
    /// <exception cref="InvalidOperationException">The server isn't installed or failed to start.</exception>
    public static async Task<MySqlServer> StartAsync()
    {
        var server = new MySqlServer();
        try
        {
            await server.InitializeAsync();
            server.Port = LoopbackPort.Pick();
            await server.RunAsync(
                $"--port={server.Port.ToString(CultureInfo.InvariantCulture)}",
                (log, _) => log.Contains("ready for connections", StringComparison.Ordinal));
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the server and deletes its data.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (Directory.Exists(_directory))
            Directory.Delete(_directory, recursive: true);
    }

    private static string FindProgram()
    {
        string[] folders =
        [
            .. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries), "/usr/sbin",
        ];
        return folders.SelectMany(folder => new[] { Path.Combine(folder, "mariadbd"), Path.Combine(folder, "mysqld") }).FirstOrDefault(File.Exists)
            ?? throw new InvalidOperationException(
                "These tests run against a real MariaDB or MySQL, and neither mariadbd nor mysqld was found on this machine. Install one: " +
                "'apt-get install mariadb-server-core' on Debian and Ubuntu, 'brew install mariadb' on macOS; or run 'tests/run.sh install'.");
    }

    // MariaDB needs no initialization, because it can start with an empty directory when permission checks are disabled.
    private async Task InitializeAsync()
    {
        Directory.CreateDirectory(Path.Combine(_directory, "data"));
        if (IsMariaDb)
            return;
        await RunAsync("--initialize-insecure", (log, hasExited) => hasExited && !log.Contains("[ERROR]", StringComparison.Ordinal));
        await StopAsync();
    }

    // Starts the program and waits until isDone returns true. It receives the log and whether the program has exited.
    private async Task RunAsync(string option, Func<string, bool, bool> isDone)
    {
        _process = ServerProcess.Start(_directory, [_program, .. GetSettings(), option]);
        var deadline = DateTime.UtcNow + TestTimeouts.LongOperation;
        while (true)
        {
            var hasExited = _process.HasExited;
            if (isDone(_process.Log, hasExited))
                return;
            if (hasExited || DateTime.UtcNow > deadline)
                throw new InvalidOperationException($"{_program} {option} failed or took too long; its log:{Environment.NewLine}{_process.Log}");
            await Task.Delay(20);
        }
    }

    private async Task StopAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            await process.DisposeAsync();
        }
    }

    // The data is discarded after the test run, so disk synchronization is disabled.
    private IEnumerable<string> GetSettings() =>
    [
        "--no-defaults", $"--user={Environment.UserName}", $"--datadir={_directory}/data", $"--tmpdir={_directory}", $"--socket={_directory}/socket",
        "--bind-address=127.0.0.1", "--max-connections=500", "--character-set-server=utf8mb4",
        "--innodb-flush-log-at-trx-commit=0", "--innodb-doublewrite=0", "--innodb-buffer-pool-size=32M",
        "--innodb-file-per-table=0", "--innodb-use-native-aio=0", "--performance-schema=0",
        .. IsMariaDb ? ["--skip-grant-tables", "--innodb-log-file-size=8M", "--debug-no-sync"] : new[] { "--mysqlx=0", "--skip-log-bin" },
    ];
}
