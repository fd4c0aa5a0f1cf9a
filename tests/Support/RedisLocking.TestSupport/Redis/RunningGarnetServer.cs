using System.Diagnostics;
using System.Reflection;
using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>
/// Represents a running Garnet server. All servers of a test process share one RedisLocking.TestGarnet process, because each new process would spend
/// seconds on JIT compilation. That process exits when its input is closed.
/// </summary>
/// <param name="port">The port of the server.</param>
/// <param name="error">The reason that the server failed to start, or an empty string if it started.</param>
internal sealed class RunningGarnetServer(int port, string error) : IRunningServer
{
    private static readonly string HostAssemblyPath =
        typeof(RunningGarnetServer).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(attribute => attribute.Key == "TestGarnet").Value!;

    // The watchdog of ServerProcess needs programs that are missing on Windows, and on a machine that has only the SDK.
    private static readonly Lazy<Process> Host = new(() => new Command("dotnet", HostAssemblyPath).Start(redirectInput: true, redirectOutput: true));

    private static readonly SemaphoreSlim Gate = new(1);

    public int Id => Host.Value.Id;

    public bool HasExited => error.Length > 0 || Host.Value.HasExited;

    public string Log => error;

    public static async Task<RunningGarnetServer> StartAsync(int port)
    {
        var error = await SendAsync($"start {port}");
        return new(port, error);
    }

    public void Pause() => Assert.Skip(RedisSource.NeedsRealRedis);

    public void Resume() => Assert.Skip(RedisSource.NeedsRealRedis);

    public async ValueTask DisposeAsync() => await SendAsync($"stop {port}");

    private static async Task<string> SendAsync(string command)
    {
        await Gate.WaitAsync();
        try
        {
            await Host.Value.StandardInput.WriteLineAsync(command);
            var response = await Host.Value.StandardOutput.ReadLineAsync().WaitAsync(TestTimeouts.LongOperation);
            return response ?? "The Garnet host has exited. See its standard error output.";
        }
        finally
        {
            Gate.Release();
        }
    }
}
