using System.Diagnostics;
using System.Reflection;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Servers;

/// <summary>Runs RedisLocking.TestApi in a separate process. It exits when its standard input closes, so it can't outlive the tests.</summary>
internal sealed class ApiProcess : IAsyncDisposable
{
    private static readonly string AssemblyPath =
        typeof(ApiProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(attribute => attribute.Key == "TestApi").Value!;

    private readonly Process _process;

    private ApiProcess(Process process) => _process = process;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { MaxConnectionsPerServer = 100 }) { Timeout = TimeSpan.FromMinutes(3) };

    public static async Task<ApiProcess> StartAsync(RedisServer redis, params string[] extraArguments)
    {
        var start = new ProcessStartInfo("dotnet", [AssemblyPath, redis.ConnectionString, .. extraArguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        RunningTest.RequireTier(TestTier.System, "starts a program");
        var api = new ApiProcess(Process.Start(start)!);
        var address = await api._process.StandardOutput.ReadLineAsync().WithTestTimeout();
        if (address is null)
            throw new InvalidOperationException("The API process has exited.");

        api.Http.BaseAddress = new Uri(address);
        return api;
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        _process.Kill();
        await _process.WaitForExitAsync().WithTestTimeout();
        _process.Dispose();
    }
}
