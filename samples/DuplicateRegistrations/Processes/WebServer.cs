using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace DuplicateRegistrations.Processes;

/// <summary>Runs one of the sample's web servers in a separate process, on a dynamically assigned port.</summary>
internal sealed partial class WebServer : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    private readonly ChildProcess _process;

    private WebServer(ChildProcess process, Uri address)
    {
        _process = process;
        Address = address;
    }

    public Uri Address { get; }

    /// <summary>Starts the server and waits until it listens.</summary>
    /// <param name="name">The project's name: its output is copied to <c>servers/{name}</c> by the build.</param>
    /// <param name="settings">Its configuration, as <c>Section:Key</c>.</param>
    /// <param name="cancellationToken">Cancels the startup and stops the process.</param>
    public static async Task<WebServer> StartAsync(string name, IReadOnlyDictionary<string, string> settings, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(AppContext.BaseDirectory, "servers", name);
        string[] arguments =
        [
            Path.Combine(folder, $"{name}.dll"),
            "--urls", "http://127.0.0.1:0",
            "--Logging:LogLevel:Default", "Warning",
            "--Logging:LogLevel:Microsoft.Hosting.Lifetime", "Information",
            .. settings.SelectMany(setting => new[] { $"--{setting.Key}", setting.Value }),
        ];

        var listening = new TaskCompletionSource<Uri>(TaskCreationOptions.RunContinuationsAsynchronously);
        var process = ChildProcess.Start(GetDotnetPath(), arguments, folder, line =>
        {
            if (ListeningOn().Match(line) is { Success: true } match)
                listening.TrySetResult(new Uri(match.Groups["address"].Value));
        });

        try
        {
            var address = await process.WhenReadyAsync(listening.Task, StartTimeout, cancellationToken);
            return new WebServer(process, address);
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    // Use the host that runs this program, because the one on the PATH might be missing or have a different version.
    private static string GetDotnetPath() => Path.GetFullPath(
        Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet"));

    [GeneratedRegex(@"Now listening on: (?<address>http://\S+)", RegexOptions.ExplicitCapture)]
    private static partial Regex ListeningOn();
}
