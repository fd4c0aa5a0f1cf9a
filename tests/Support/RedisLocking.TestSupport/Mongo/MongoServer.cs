using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.TestSupport;

/// <summary>Runs a dedicated MongoDB server on a loopback port. Disposing it deletes its data.</summary>
/// <remarks>Only the projects that use MongoDB compile this file, so other tests don't depend on the driver.</remarks>
internal sealed class MongoServer : IAsyncDisposable
{
    private readonly string _program = FindProgram();
    private readonly string _directory = Directory.CreateTempSubdirectory("redis-locking-mongo-").FullName;
    private ServerProcess? _process;

    private MongoServer()
    {
    }

    public int Port { get; } = LoopbackPort.Pick();

    public string ConnectionString => $"mongodb://127.0.0.1:{Port}/?directConnection=true";

    /// <summary>Starts a standalone server, which doesn't support transactions.</summary>
    public static Task<MongoServer> StartStandaloneAsync() => StartAsync(static server => server.ListenAsync([]));

    /// <summary>Starts a single-member replica set and waits until the member is the primary.</summary>
    /// <param name="requiresAuthentication">Whether clients must authenticate. The first user can be created without authentication.</param>
    public static Task<MongoServer> StartReplicaSetAsync(bool requiresAuthentication = false) => StartAsync(async server =>
    {
        string[] authentication = requiresAuthentication ? ["--keyFile", server.WriteKeyFile()] : [];
        await server.ListenAsync(["--replSet", "tests", .. authentication]);
        await server.InitiateAsync();
    });

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    private static async Task<MongoServer> StartAsync(Func<MongoServer, Task> start)
    {
        var server = new MongoServer();
        try
        {
            await start(server);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private static string FindProgram()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return folders.Select(folder => Path.Combine(folder, "mongod")).FirstOrDefault(File.Exists)
            ?? throw new InvalidOperationException(
                "These tests run against a real MongoDB, and the program mongod is not on the PATH. Run 'tests/run.sh install databases'.");
    }

    private async Task ListenAsync(string[] options)
    {
        var process = ServerProcess.Start(
            _directory,
            [
                _program, "--dbpath", ".", "--bind_ip", "127.0.0.1", "--port", $"{Port}", "--nounixsocket", "--wiredTigerCacheSizeGB", "0.25",
                "--setParameter", "diagnosticDataCollectionEnabled=false", "--setParameter", "ttlMonitorSleepSecs=1",

                // Set a high limit, so that a test fails if only this limit would abort the transaction of a paused lock holder.
                "--setParameter", "transactionLifetimeLimitSeconds=3600",
                .. options,
            ]);
        _process = process;
        await Eventually.BecomesTrueAsync(
            () => process.HasExited || process.Log.Contains("Waiting for connections", StringComparison.Ordinal),
            "MongoDB listens",
            TestTimeouts.LongOperation);
        if (process.HasExited)
            throw new InvalidOperationException($"MongoDB exited during startup. Log:{Environment.NewLine}{process.Log}");
    }

    private async Task InitiateAsync()
    {
        using var client = new MongoClient($"{ConnectionString}&appName=initiate");
        var admin = client.GetDatabase("admin");
        await admin.RunCommandAsync<BsonDocument>(
            $$"""{ replSetInitiate: { _id: "tests", writeConcernMajorityJournalDefault: false, members: [{ _id: 0, host: "127.0.0.1:{{Port}}" }] } }""");
        await Eventually.BecomesTrueAsync(
            async () => (await admin.RunCommandAsync<BsonDocument>("{ hello: 1 }"))["isWritablePrimary"].AsBoolean,
            "MongoDB is a primary",
            TestTimeouts.LongOperation);
    }

    private string WriteKeyFile()
    {
        var file = Path.Combine(_directory, "members.key");
        File.WriteAllText(file, Guid.NewGuid().ToString("N"));
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead);
        return file;
    }
}
