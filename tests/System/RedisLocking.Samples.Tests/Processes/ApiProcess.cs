using System.Reflection;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

/// <summary>Runs a sample's API as a separate process that tests can pause and kill.</summary>
internal sealed class ApiProcess : IAsyncDisposable
{
    private readonly ServerProcess _process;

    private ApiProcess(ServerProcess process) => _process = process;

    public int Id => _process.Id;

    /// <summary>Gets whether a test has killed the process, in which case failed requests are expected.</summary>
    public bool IsKilled { get; private set; }

    public HttpClient Http { get; } = new() { Timeout = TimeSpan.FromMinutes(2) };

    /// <typeparam name="TApi">Any type of the API's assembly.</typeparam>
    public static Task<ApiProcess> StartAsync<TApi>(IReadOnlyDictionary<string, string> settings) => StartAsync(typeof(TApi).Assembly, settings);

    public static async Task<ApiProcess> StartAsync(Assembly sample, IReadOnlyDictionary<string, string> settings)
    {
        string[] arguments =
        [
            sample.Location,
            "--urls", "http://127.0.0.1:0", "--Logging:LogLevel:Default", "Warning", "--Logging:LogLevel:Microsoft.Hosting.Lifetime", "Information",
            .. settings.SelectMany(setting => new[] { $"--{setting.Key}", setting.Value }),
        ];
        var (process, address) = await ServerProcess.StartWebAppAsync(new Command("dotnet", arguments));
        var api = new ApiProcess(process);
        api.Http.BaseAddress = address;
        return api;
    }

    public void Pause() => _process.Pause();

    public void Resume() => _process.Resume();

    /// <summary>Kills the process with SIGKILL to simulate a crash.</summary>
    public Task KillAsync()
    {
        IsKilled = true;
        return _process.KillAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await KillAsync();
        await _process.DisposeAsync();
    }
}
