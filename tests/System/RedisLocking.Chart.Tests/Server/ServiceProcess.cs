using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Server;

/// <summary>Runs the lock service as a process, as the container image does.</summary>
internal sealed class ServiceProcess : IAsyncDisposable
{
    private static readonly string ServiceAssembly = Path.Combine(AppContext.BaseDirectory, "RedisLocking.Server.dll");

    private readonly ServerProcess _process;

    private ServiceProcess(ServerProcess process, int port)
    {
        _process = process;
        Address = new Uri($"http://127.0.0.1:{port}");
    }

    public Uri Address { get; }

    /// <summary>Starts the service on a free port and waits until it's listening.</summary>
    /// <exception cref="InvalidOperationException">The service failed to start. The message includes its output.</exception>
    public static async Task<ServiceProcess> StartAsync(IReadOnlyDictionary<string, string> environment)
    {
        var command = new Command("dotnet", ServiceAssembly).SetVariables(environment);
        command.Environment["ASPNETCORE_HTTP_PORTS"] = "0";
        var metricsPort = environment.GetValueOrDefault("Metrics__Port");
        var (process, address) = await ServerProcess.StartWebAppAsync(command, candidate => $"{candidate.Port}" != metricsPort);
        return new ServiceProcess(process, address.Port);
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

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
