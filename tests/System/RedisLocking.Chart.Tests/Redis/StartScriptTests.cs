using System.Globalization;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Redis;

/// <summary>Tests the chart's Redis startup script and probes with a real redis-server.</summary>
public sealed class StartScriptTests(ChartTools tools) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-start-").FullName;

    private string Socket => Path.Combine(_folder, "redis.sock");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("plain")]
    [InlineData("with \"quotes\", a \\ and a $dollar # and ' too")]
    public async Task Redis_reads_its_password_from_the_environment_without_exposing_it(string password)
    {
        var chart = await tools.RenderAsync();
        var container = chart.GetPod("StatefulSet", "locks-redis-locking-redis").Containers.Single();
        await using var redis = await StartAsync(chart, container, password);
        await Eventually.BecomesTrueAsync(() => IsReadyAsync(container, password), "the readiness probe succeeds");

        (await IsReadyAsync(container, "another")).ShouldBeFalse();
        (await RunCliAsync(password, "CONFIG", "GET", "appendonly")).ShouldBe("appendonly\nyes\n");
        (await RunCliAsync(password, "CONFIG", "GET", "appendfsync")).ShouldBe("appendfsync\neverysec\n");
        (await RunCliAsync(password, "CONFIG", "GET", "maxmemory")).ShouldBe($"maxmemory\n{192 * 1024 * 1024}\n");
        (await RunCliAsync(password, "CONFIG", "GET", "maxmemory-policy")).ShouldBe("maxmemory-policy\nnoeviction\n");
        var procDirectory = $"/proc/{redis.Id.ToString(CultureInfo.InvariantCulture)}";
        (await File.ReadAllTextAsync($"{procDirectory}/cmdline")).ShouldStartWith("redis-server");
        (await File.ReadAllTextAsync($"{procDirectory}/cmdline")).ShouldNotContain(password);
        (await File.ReadAllTextAsync($"{procDirectory}/environ")).ShouldNotContain("REDISCLI_AUTH");
    }

    /// <summary>Starts the rendered command, with a temporary directory in place of the container's paths and a Unix socket in place of its port.</summary>
    private async Task<ServerProcess> StartAsync(RenderedChart chart, Container container, string password)
    {
        foreach (var (name, text) in chart.Get("ConfigMap", "locks-redis-locking-redis").Data)
        {
            var localText = text
                .Replace("/etc/redis/", $"{_folder}/")
                .Replace("/run/redis/redis.conf", $"{_folder}/run.conf")
                .Replace("dir /data", $"dir {_folder}")
                .Replace("port 6379", $"port 0\nunixsocket {Socket}");
            await File.WriteAllTextAsync(Path.Combine(_folder, name), localText);
        }
        var command = container.Json["command"].Items().Select(part => part.ToString().Replace("/etc/redis/", $"{_folder}/")).ToList();
        var start = new Command(Path.Combine(tools.Image.Folder, command[0]), command[1..]);
        start.Environment["PATH"] = tools.Image.Folder;
        start.Environment[GetPasswordVariable(container)] = password;
        return ServerProcess.Start(start);
    }

    private async Task<bool> IsReadyAsync(Container container, string password)
    {
        var probe = container.Json["readinessProbe"]!["exec"]!["command"].Items()
            .Select(part => part.ToString().Replace("redis-cli", $"redis-cli -s {Socket}"))
            .ToList();
        return (await tools.Image.RunAsync(probe, new Dictionary<string, string> { [GetPasswordVariable(container)] = password })).ExitCode == 0;
    }

    private async Task<string> RunCliAsync(string password, params string[] command) =>
        (await Command.RunAsync("redis-cli", ["-s", Socket, .. command], new Dictionary<string, string> { ["REDISCLI_AUTH"] = password })).Output;

    private static string GetPasswordVariable(Container container) => container.Environment.Single().Text("name")!;
}
