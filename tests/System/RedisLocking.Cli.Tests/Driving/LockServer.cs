using System.Reflection;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Runs RedisLocking.Server as a child process that can't outlive the test process.</summary>
internal sealed class LockServer : IAsyncDisposable
{
    private static readonly string ServerAssembly = typeof(LockServer).Assembly
        .GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "Server").Value!;

    private readonly ServerProcess _process;

    private LockServer(ServerProcess process, string address)
    {
        _process = process;
        Address = address;
    }

    public string Address { get; }

    /// <summary>Starts the service and waits until it's ready. It allows anonymous access unless the settings define an API key.</summary>
    public static Task<LockServer> StartAsync(params IEnumerable<string> settings) => StartAtAsync("http://127.0.0.1:0", settings);

    /// <inheritdoc cref="StartAsync"/>
    public static async Task<LockServer> StartAtAsync(string address, params IEnumerable<string> settings)
    {
        string[] arguments =
        [
            ServerAssembly,
            "--environment",
            "Development",
            "--urls",
            address,
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=Information",
            .. settings.Select(setting => $"--{setting}"),
        ];
        var (process, listenAddress) = await ServerProcess.StartWebAppAsync(new Command("dotnet", arguments));
        var server = new LockServer(process, listenAddress.OriginalString);
        using var http = new HttpClient();
        await Eventually.BecomesTrueAsync(() => server.IsReadyAsync(http), "the lock service was ready", TimeSpan.FromMinutes(2));
        return server;
    }

    /// <summary>Runs redislock against this service and waits for it to exit.</summary>
    public async Task<Redislock.Result> RunAsync(params IEnumerable<string> arguments)
    {
        await using var run = Start(arguments);
        return await run.WaitForExitAsync();
    }

    /// <summary>Starts redislock against this service.</summary>
    public Redislock Start(params IEnumerable<string> arguments) => Redislock.StartWith(new() { ["REDISLOCK_SERVER"] = Address }, arguments);

    /// <summary>Stops the service with SIGTERM.</summary>
    public async Task StopAsync()
    {
        _process.Terminate();
        await _process.WaitForExitAsync().WithTestTimeout();
    }

    public Task KillAsync() => _process.KillAsync();

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task<bool> IsReadyAsync(HttpClient http)
    {
        if (_process.HasExited)
            throw new InvalidOperationException($"The lock service exited with code {_process.ExitCode}.");
        try
        {
            using var ready = await http.GetAsync(new Uri(Address + "/readyz"));
            return ready.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
