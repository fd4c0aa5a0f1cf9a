using System.Diagnostics;
using System.Text.RegularExpressions;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Server;

/// <summary>Runs the lock service as a process, as the container image does.</summary>
internal sealed partial class ServiceProcess : IAsyncDisposable
{
    // The service replaces the shell, and a watchdog kills it when the test process exits.
    private const string Launcher =
        """test="$1"; shift; (while kill -0 $$; do kill -0 "$test" || kill -KILL $$; sleep 1; done) </dev/null >/dev/null 2>&1 & exec "$@" """;

    private static readonly string ServiceAssembly = Path.Combine(AppContext.BaseDirectory, "RedisLocking.Server.dll");

    private readonly Process _process;
    private readonly List<string> _log = [];

    private ServiceProcess(Process process) => _process = process;

    public Uri Address { get; private set; } = null!;

    /// <summary>Starts the service on a free port and waits until it's listening.</summary>
    /// <exception cref="InvalidOperationException">The service failed to start. The message includes its output.</exception>
    public static async Task<ServiceProcess> StartAsync(IReadOnlyDictionary<string, string> environment)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", Launcher, "sh", $"{Environment.ProcessId}", "dotnet", ServiceAssembly])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        start.Environment["ASPNETCORE_HTTP_PORTS"] = "0";
        var service = new ServiceProcess(Process.Start(start)!);
        service.Address = await service.ReadAddressAsync(environment.GetValueOrDefault("Metrics__Port")).WithTestTimeout();
        _ = service.DrainAsync(); // Completes when the process exits.
        return service;
    }

    /// <summary>Runs the service with the <c>healthcheck</c> argument, as the image's health check does.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> CheckHealthAsync(int port)
    {
        var environment = WithDeadProxy(new() { ["ASPNETCORE_HTTP_PORTS"] = $"{port}" });
        var result = await Command.RunAsync("dotnet", [ServiceAssembly, "healthcheck"], environment);
        return result.ExitCode;
    }

    /// <summary>Adds the variables that some clusters put into every pod. No proxy listens at their port, so only a direct request succeeds.</summary>
    public static Dictionary<string, string> WithDeadProxy(Dictionary<string, string> environment)
    {
        var proxy = $"http://127.0.0.1:{LoopbackPort.Pick()}";
        return new(environment) { ["HTTP_PROXY"] = proxy, ["http_proxy"] = proxy, ["NO_PROXY"] = "", ["no_proxy"] = "" };
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync().WithTestTimeout();
        _process.Dispose();
    }

    /// <summary>Reads the API address from the log, skipping the metrics port.</summary>
    private async Task<Uri> ReadAddressAsync(string? metricsPort)
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            _log.Add(line);
            var match = ListeningOnRegex().Match(line);
            if (!match.Success)
                continue;

            var port = match.Groups[1].Value;
            if (port != metricsPort)
                return new Uri($"http://127.0.0.1:{port}");
        }

        var errors = await _process.StandardError.ReadToEndAsync();
        throw new InvalidOperationException($"The service exited.\n{string.Join('\n', _log)}\n{errors}");
    }

    // The service would block if its output pipes filled up.
    private Task DrainAsync() =>
        Task.WhenAll(_process.StandardOutput.BaseStream.CopyToAsync(Stream.Null), _process.StandardError.BaseStream.CopyToAsync(Stream.Null));

    [GeneratedRegex(@"Now listening on: http://\S+:(\d+)")]
    private static partial Regex ListeningOnRegex();
}
