using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Runs the containers of a Redis pod as processes, using the rendered commands, files and probes with local paths and addresses.</summary>
internal sealed class RedisPod(int ordinal, string folder, LoopbackNetwork network, ImagePrograms image) : IAsyncDisposable
{
    public const string Password = @"with a \ and a $dollar # and ' too";

    private static readonly string[] PidNamespaceCommand = ["unshare", "--pid", "--fork", "--kill-child"];

    private readonly Dictionary<string, (Container Container, ServerProcess Process)> _running = [];

    public string Address => network.Addresses[ordinal % network.Addresses.Count];

    /// <summary>
    /// Gets or sets a value indicating whether each container has its own PID namespace, in which it adopts all orphans. Such a pod can only be killed.
    /// </summary>
    public bool HasNamespaces { get; set; }

    public string Volume => Path.Combine(folder, "volume");

    public ServerProcess Redis => _running["redis"].Process;

    public ServerProcess Sentinel => _running["sentinel"].Process;

    public string Log => string.Concat(_running.Select(entry => $"\n== {entry.Key} of pod {ordinal}\n{entry.Value.Process.Log}"));

    private string FilesFolder => Path.Combine(folder, "files");

    /// <summary>Starts the containers that aren't running.</summary>
    /// <param name="chart">The rendered chart.</param>
    /// <param name="edit">An optional function that changes the contents of each file.</param>
    public async Task StartAsync(RenderedChart chart, Func<string, string>? edit = null)
    {
        foreach (var directory in new[] { Volume, FilesFolder, Path.Combine(folder, "memory") })
            Directory.CreateDirectory(directory);
        await WriteConfigMapAsync(chart, edit);
        await InstallGetentAsync(edit);

        foreach (var container in chart.GetPod("StatefulSet", LoopbackNetwork.Name).Containers)
        {
            var isRunning = _running.TryGetValue(container.Name, out var previous) && !previous.Process.HasExited;
            if (!isRunning)
                _running[container.Name] = (container, StartContainer(container));
        }
    }

    /// <summary>Kills all containers, which simulates a node failure.</summary>
    public Task KillAsync() => Task.WhenAll(_running.Values.Where(entry => !entry.Process.HasExited).Select(entry => entry.Process.KillAsync()));

    /// <summary>Stops all containers with SIGTERM, as the kubelet does.</summary>
    public async Task StopAsync()
    {
        await Command.RunAsync("sh", ["-c", $"kill -TERM {string.Join(' ', _running.Values.Select(entry => entry.Process.Id))}"]);
        await Eventually.BecomesTrueAsync(() => _running.Values.All(entry => entry.Process.HasExited), $"pod {ordinal} has stopped");
        await Task.WhenAll(_running.Values.Select(entry => entry.Process.KillAsync()));
    }

    public void Pause()
    {
        foreach (var (_, process) in _running.Values)
            process.Pause();
    }

    public void Resume()
    {
        foreach (var (_, process) in _running.Values)
            process.Resume();
    }

    public async Task<bool> IsReadyAsync()
    {
        foreach (var (container, _) in _running.Values)
        {
            var probe = container.Json["readinessProbe"]!["exec"]!["command"].Items()
                .Select(argument => argument.ToString().Replace("redis-cli", $"redis-cli -h {Address} -p 6379"))
                .Select(network.ReplacePorts)
                .ToList();
            var result = await RunAsync(probe[0], probe[1..]);
            if (result.ExitCode != 0)
                return false;
        }
        return true;
    }

    public async Task<bool> HasReplicationInfoAsync(string line) =>
        (await RunCliAsync("info", "replication")).Contains($"\n{line}\r", StringComparison.Ordinal);

    public async Task<string> RunCliAsync(params string[] command) =>
        (await RunAsync("redis-cli", ["-h", Address, "-p", $"{network.RedisPort}", .. command])).Output;

    public async Task<string> RunSentinelCliAsync(params string[] command) =>
        (await RunAsync("redis-cli", ["-h", Address, "-p", $"{network.SentinelPort}", "sentinel", .. command])).Output;

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, process) in _running.Values)
            await process.DisposeAsync();
    }

    private async Task WriteConfigMapAsync(RenderedChart chart, Func<string, string>? edit)
    {
        foreach (var (name, text) in chart.Get("ConfigMap", LoopbackNetwork.Name).Data)
        {
            var edited = edit?.Invoke(text) ?? text;
            var bindDirective = name.EndsWith(".conf", StringComparison.Ordinal) ? $"\nbind {Address}\n" : "";
            await File.WriteAllTextAsync(Path.Combine(FilesFolder, name), ReplacePathsAndAddresses(edited) + bindDirective);
        }
    }

    /// <summary>Puts the simulated <c>getent</c> on the containers' PATH. The <c>install</c> command makes it executable.</summary>
    private async Task InstallGetentAsync(Func<string, string>? edit)
    {
        var scriptPath = Path.Combine(FilesFolder, "getent.sh");
        await File.WriteAllTextAsync(scriptPath, edit?.Invoke(network.GetentScript) ?? network.GetentScript);
        (await Command.RunAsync("install", [scriptPath, Path.Combine(FilesFolder, "getent")])).ExitCode.ShouldBe(0);
    }

    private ServerProcess StartContainer(Container container)
    {
        var workingDirectory = Directory.CreateDirectory(Path.Combine(folder, container.Name)).FullName;
        var passwordVariable = container.Environment.Single().Text("name");
        var command = container.Json["command"].Items().Select(argument => ReplacePathsAndAddresses(argument.ToString()));
        return ServerProcess.Start(
            workingDirectory,
            [
                .. HasNamespaces ? PidNamespaceCommand : [],
                "env", $"HOSTNAME={LoopbackNetwork.Name}-{ordinal}", $"PATH={FilesFolder}:{image.Folder}", $"{passwordVariable}={Password}",
                .. command,
            ]);
    }

    private Task<CommandResult> RunAsync(string program, IEnumerable<string> arguments) =>
        image.RunAsync([program, .. arguments], new Dictionary<string, string> { ["REDISCLI_AUTH"] = Password });

    private string ReplacePathsAndAddresses(string text) => network.ReplacePorts(text)
        .Replace("127.0.0.1", Address)
        .Replace("/data", Volume)
        .Replace("/etc/redis", FilesFolder)
        .Replace("/run/redis", Path.Combine(folder, "memory"));
}
