using System.Reflection;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Servers;

/// <summary>Runs RedisLocking.TestApi in a separate process.</summary>
internal sealed class ApiProcess : IAsyncDisposable
{
    private static readonly string AssemblyPath =
        typeof(ApiProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(attribute => attribute.Key == "TestApi").Value!;

    private readonly ServerProcess _process;

    private ApiProcess(ServerProcess process) => _process = process;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { MaxConnectionsPerServer = 100 }) { Timeout = TimeSpan.FromMinutes(3) };

    public static async Task<ApiProcess> StartAsync(RedisServer redis)
    {
        var command = new Command("dotnet", [AssemblyPath, redis.ConnectionString]);
        var api = new ApiProcess(ServerProcess.StartInteractive(command));
        var address = await api._process.StandardOutput.ReadLineAsync().WithTestTimeout();
        if (address is null)
            throw new InvalidOperationException("The API process has exited.");

        api.Http.BaseAddress = new Uri(address);
        return api;
    }

    public ValueTask DisposeAsync()
    {
        Http.Dispose();
        return _process.DisposeAsync();
    }
}
