using System.Globalization;
using System.Net.Sockets;

namespace RedisLocking.TestSupport;

/// <summary>Runs a dedicated Redis server on a loopback port. A test can pause, kill, and restart it.</summary>
public sealed class RedisServer : IAsyncDisposable
{
    private const int MaxStartAttempts = 10;

    private readonly RedisServerOptions _options;
    private readonly string _directory = Directory.CreateTempSubdirectory("redis-locking-").FullName;
    private IRunningServer? _process;
    private string[] _restartArguments = [];
    private bool _isPaused;

    private RedisServer(RedisServerOptions options) => _options = options;

    /// <summary>Gets the port, which doesn't change after a restart.</summary>
    public int Port { get; private set; }

    /// <summary>Gets the endpoint in the form <c>127.0.0.1:port</c>.</summary>
    public string Endpoint => $"127.0.0.1:{Port.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Gets a StackExchange.Redis connection string that includes the password, if any.</summary>
    public string ConnectionString => _options.Password is { } password ? $"{Endpoint},password={password}" : Endpoint;

    /// <summary>Gets the process ID of the server.</summary>
    public int ProcessId => Running.Id;

    /// <summary>Gets a value indicating whether the server has started and hasn't exited.</summary>
    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Gets a value indicating whether the server is running and isn't paused.</summary>
    public bool CanRespond => IsRunning && !_isPaused;

    private IRunningServer Running => _process ?? throw new InvalidOperationException($"The redis-server on port {Port} is not running because it was killed.");

    /// <summary>Starts a server and waits until it responds.</summary>
    /// <exception cref="InvalidOperationException">The server isn't installed or failed to start.</exception>
    public static async Task<RedisServer> StartAsync(RedisServerOptions? options = null)
    {
        options ??= new RedisServerOptions();
        await RedisSource.RequireSupportedTestAsync(options);
        var server = new RedisServer(options);
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                server.Port = server._options.Port ?? LoopbackPort.Pick();
                if (await server.TryStartAsync())
                    return server;
                if (server._options.Port is not null || attempt == MaxStartAttempts)
                    throw new InvalidOperationException($"Port {server.Port} is in use by another program, so redis-server cannot start.");
            }
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the server if it's running, and restarts it on the same port with any persisted data.</summary>
    /// <param name="arguments">Arguments to add to the original arguments for this run.</param>
    public async Task RestartAsync(params string[] arguments)
    {
        await KillAsync();
        _restartArguments = arguments;
        if (!await TryStartAsync())
            throw new InvalidOperationException($"Port {Port} is in use by another program, so redis-server cannot restart.");
    }

    /// <summary>Simulates a crash by killing the server's process or container. A Garnet server is shut down normally instead.</summary>
    public Task KillAsync()
    {
        RunningTest.RequireTier(TestTier.System, "kills a server");
        return StopAsync();
    }

    /// <summary>Pauses the server's process or container. Connections remain open, but receive no replies.</summary>
    public void Pause()
    {
        RunningTest.RequireTier(TestTier.System, "pauses a server");
        Running.Pause();
        _isPaused = true;
    }

    /// <summary>Resumes a paused server.</summary>
    public void Resume()
    {
        Running.Resume();
        _isPaused = false;
    }

    /// <summary>Opens a raw RESP connection, and authenticates if the server has a password.</summary>
    public Task<RespConnection> ConnectAsync() => RespConnection.OpenAsync(Port, _options.Password, TestTimeouts.LongOperation);

    /// <summary>Runs one command on a new connection, like redis-cli.</summary>
    /// <exception cref="RedisErrorException">The server returned an error.</exception>
    public async Task<RedisReply> CliAsync(params string[] command)
    {
        await using var connection = await ConnectAsync();
        return await connection.SendAsync(command);
    }

    /// <summary>Stops the server and deletes its data.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        if (Directory.Exists(_directory))
            Directory.Delete(_directory, recursive: true);
    }

    private async Task StopAsync()
    {
        if (_process is { } process)
        {
            _process = null;
            _isPaused = false;
            await process.DisposeAsync();
        }
    }

    // Returns false if the port is in use, and throws for any other failure.
    private async Task<bool> TryStartAsync()
    {
        _process = await RedisSource.StartAsync(Port, _directory, [.. GetArguments()]);
        var deadline = DateTime.UtcNow + TestTimeouts.LongOperation;
        while (!await IsReadyAsync())
        {
            if (_process.HasExited)
            {
                if (_process.Log.Contains("Address already in use", StringComparison.Ordinal))
                {
                    await StopAsync();
                    return false;
                }

                throw new InvalidOperationException($"redis-server exited during startup. Log:{Environment.NewLine}{_process.Log}");
            }

            if (DateTime.UtcNow > deadline)
            {
                throw new TimeoutException(
                    $"redis-server on port {Port} did not respond within {TestTimeouts.LongOperation.TotalSeconds} s. Log:{Environment.NewLine}{_process.Log}");
            }

            await Task.Delay(10);
        }

        return true;
    }

    // Check the process ID, because another server that uses the port would also reply to PING. Garnet doesn't report its process ID.
    private async Task<bool> IsReadyAsync()
    {
        try
        {
            await using var connection = await ConnectAsync();
            var pong = await connection.SendAsync("PING");
            if (pong.Text != "PONG")
                return false;

            var info = await connection.SendAsync("INFO", "server");
            return info.Text!.Contains($"process_id:{ProcessId}\r\n", StringComparison.Ordinal)
                || info.Text.Contains("garnet_version:", StringComparison.Ordinal);
        }
        catch (Exception exception) when (exception is SocketException or IOException or RedisErrorException)
        {
            return false;
        }
    }

    private IEnumerable<string> GetArguments()
    {
        if (_options.SentinelConfiguration is { } lines)
        {
            return
            [
                EnsureSentinelConfiguration(lines), "--port", Port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1", "--dir", _directory,
                .. _options.ExtraArguments, "--sentinel",
            ];
        }

        string[] arguments =
        [
            "--port", Port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1", "--dir", _directory, "--daemonize", "no",
            "--save", "", "--appendonly", _options.AppendOnly ? "yes" : "no",
        ];
        string[] password = _options.Password is { } required ? ["--requirepass", required] : [];
        return [.. arguments, .. password, .. _options.ExtraArguments, .. _restartArguments];
    }

    private string EnsureSentinelConfiguration(IReadOnlyList<string> lines)
    {
        var file = Path.Combine(_directory, "sentinel.conf");
        if (!File.Exists(file))
            File.WriteAllLines(file, lines);
        return file;
    }
}
