using System.Diagnostics;
using System.Reflection;
using System.Text.RegularExpressions;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

/// <summary>Runs a sample's API as a separate process that tests can pause and kill.</summary>
internal sealed partial class ApiProcess : IAsyncDisposable
{
    // The API replaces the shell. A separate watchdog checks once per second whether the test process is running, because a paused API
    // couldn't stop itself.
    private const string Launcher =
        """test="$1"; shift; (while kill -0 $$; do kill -0 "$test" || kill -KILL $$; sleep 1; done) </dev/null >/dev/null 2>&1 & exec "$@" """;

    private readonly Process _process;

    private ApiProcess(Process process) => _process = process;

    public int Id => _process.Id;

    /// <summary>Gets whether a test has killed the process, in which case failed requests are expected.</summary>
    public bool IsKilled { get; private set; }

    public HttpClient Http { get; } = new() { Timeout = TimeSpan.FromMinutes(2) };

    /// <typeparam name="TApi">Any type of the API's assembly.</typeparam>
    public static Task<ApiProcess> StartAsync<TApi>(IReadOnlyDictionary<string, string> settings) => StartAsync(typeof(TApi).Assembly, settings);

    public static async Task<ApiProcess> StartAsync(Assembly sample, IReadOnlyDictionary<string, string> settings)
    {
        string[] command =
        [
            "-c", Launcher, "sh", $"{Environment.ProcessId}", "dotnet", sample.Location,
            "--urls", "http://127.0.0.1:0", "--Logging:LogLevel:Default", "Warning", "--Logging:LogLevel:Microsoft.Hosting.Lifetime", "Information",
            .. settings.SelectMany(setting => new[] { $"--{setting.Key}", setting.Value }),
        ];
        var start = new ProcessStartInfo("/bin/sh", command) { RedirectStandardInput = true, RedirectStandardOutput = true };
        var api = new ApiProcess(Process.Start(start)!);
        api.Http.BaseAddress = await api.ReadAddressAsync().WithTestTimeout();
        _ = api.DrainAsync();
        return api;
    }

    public void Pause() => ProcessSignals.Pause(_process.Id);

    public void Resume() => ProcessSignals.Resume(_process.Id);

    /// <summary>Kills the process with SIGKILL to simulate a crash.</summary>
    public async Task KillAsync()
    {
        IsKilled = true;
        _process.Kill();
        await _process.WaitForExitAsync().WithTestTimeout();
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await KillAsync();
        _process.Dispose();
    }

    private async Task<Uri> ReadAddressAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            if (ListeningOn().Match(line) is { Success: true } match)
                return new Uri(match.Groups[1].Value);
        }

        throw new InvalidOperationException("The API exited.");
    }

    // The API would block if its output pipe filled up.
    private async Task DrainAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is not null)
        {
        }
    }

    [GeneratedRegex(@"Now listening on: (http://\S+)")]
    private static partial Regex ListeningOn();
}
