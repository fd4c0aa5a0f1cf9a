using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Runs RedisLocking.Server as a child process that can't outlive the test process.</summary>
internal sealed class LockServer : IAsyncDisposable
{
    // The service replaces the shell. A watchdog checks once per second whether the test process is still running, and otherwise kills the service.
    private const string Launcher =
        """test="$1"; shift; (trap '' HUP INT QUIT; while kill -0 $$; do kill -0 "$test" || kill -KILL $$; sleep 1; done) """
            + """</dev/null >/dev/null 2>&1 & exec dotnet "$@" """;

    private static readonly string ServerAssembly = typeof(LockServer).Assembly
        .GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "Server").Value!;

    private readonly Process _process;

    private LockServer(Process process, string address)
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
        string[] command =
        [
            "-c", Launcher, "sh", Environment.ProcessId.ToString(CultureInfo.InvariantCulture), ServerAssembly,
            "--environment",
            "Development",
            "--urls",
            address,
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime=Information",
            .. settings.Select(setting => $"--{setting}"),
        ];
        var process = Process.Start(new ProcessStartInfo("/bin/sh", command) { RedirectStandardOutput = true })!;
        var listenAddress = await ReadAddressAsync(process.StandardOutput);
        var server = new LockServer(process, listenAddress);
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
        Redislock.Signal(_process.Id, Redislock.SigTerm);
        await _process.WaitForExitAsync().WithTestTimeout();
    }

    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync().WithTestTimeout();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            await KillAsync();
        _process.Dispose();
    }

    /// <summary>Reads the listen address from the output, and then discards the remaining output so that the pipe doesn't fill up.</summary>
    private static async Task<string> ReadAddressAsync(StreamReader output)
    {
        const string listening = "Now listening on: ";
        while (await output.ReadLineAsync().WithTestTimeout() is { } line)
        {
            var start = line.IndexOf(listening, StringComparison.Ordinal);
            if (start >= 0)
            {
                _ = output.BaseStream.CopyToAsync(Stream.Null);
                return line[(start + listening.Length)..].Trim();
            }
        }
        throw new InvalidOperationException("The lock service exited during startup.");
    }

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
