using System.Net;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Server;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Redis;

/// <summary>Tests the containers with a password from a Secret that contains a control character.</summary>
public sealed class PasswordTests(ChartTools tools) : IDisposable
{
    private const string Error = "The Redis password contains a control character, such as a trailing line break.";

    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-password-").FullName;

    public static MatrixTheoryData<bool, string> InvalidPasswords => new([false, true], ["sesame\n", "sesame\r\n", "open\nsesame", "sesame\t"]);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(InvalidPasswords))]
    public async Task Redis_and_Sentinel_exit_with_an_explanation_of_an_invalid_password(bool isReplicated, string password)
    {
        var chart = await RenderEmbeddedAsync(isReplicated);
        foreach (var (name, text) in chart.OfKind("ConfigMap").Single().Data)
            await File.WriteAllTextAsync(Path.Combine(_folder, name), UseLocalPaths(text));
        var containers = PodTemplate.From(chart.OfKind("StatefulSet").Single())!.Containers.ToList();
        containers.Count.ShouldBe(isReplicated ? 2 : 1);

        foreach (var container in containers)
        {
            var command = container.Json["command"].Items().Select(part => UseLocalPaths(part.ToString())).ToList();

            var result = await tools.Image.RunAsync(command, ReadEnvironment(chart, container, password));

            result.ExitCode.ShouldBe(1);
            result.Errors.ShouldStartWith(Error);
            (result.Output + result.Errors).ShouldNotContain("sesame");
        }
    }

    [Theory]
    [MemberData(nameof(InvalidPasswords))]
    public async Task Service_exits_with_an_explanation_of_an_invalid_password_of_the_embedded_Redis(bool isReplicated, string password)
    {
        var chart = await RenderEmbeddedAsync(isReplicated);

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => StartServiceAsync(chart, password));

        failure.Message.ShouldContain($"exited with code 78:\n{Error}");
        failure.Message.ShouldNotContain("sesame");
    }

    [Theory]
    [InlineData("sesame\n")]
    [InlineData("sesame\r\n")]
    public async Task Service_ignores_a_line_break_after_the_password_of_an_external_Redis(string password)
    {
        await using var redis = await RedisServer.StartAsync(new RedisServerOptions { Password = "sesame" });
        var chart = await tools.RenderAsync(
            $$"""{ store: external, externalRedis: { hosts: ["{{redis.Endpoint}}"], auth: { existingSecret: credentials } } }""");

        await using var service = await StartServiceAsync(chart, password);

        using var http = new HttpClient { BaseAddress = service.Address };
        await Eventually.BecomesTrueAsync(async () => (await http.GetAsync("readyz")).StatusCode == HttpStatusCode.OK, "the service is ready");
    }

    private static Dictionary<string, string> ReadEnvironment(RenderedChart chart, Container container, string password) =>
        ContainerEnvironment.Read(chart, container, new Dictionary<string, string> { ["credentials/redis-password"] = password });

    private Task<RenderedChart> RenderEmbeddedAsync(bool isReplicated) => tools.RenderAsync(
        $$"""redis: { auth: { existingSecret: credentials }, replication: { enabled: {{(isReplicated ? "true" : "false")}} } }""");

    private async Task<ServiceProcess> StartServiceAsync(RenderedChart chart, string password)
    {
        var keysFile = Path.Combine(_folder, "keys.json");
        await File.WriteAllTextAsync(keysFile, chart.OfKind("Secret").Single(secret => secret.Data.ContainsKey("keys.json")).Data["keys.json"]);
        var container = PodTemplate.From(chart.OfKind("Deployment").Single())!.Containers.Single();
        var environment = ReadEnvironment(chart, container, password)
            .ToDictionary(variable => variable.Key, variable => variable.Value.Replace("/etc/redis-locking/api-keys/", $"{_folder}/"));
        environment.Remove("Metrics__Port");
        return await ServiceProcess.StartAsync(environment);
    }

    private string UseLocalPaths(string text) => text.Replace("/etc/redis/", $"{_folder}/").Replace("/run/redis/", $"{_folder}/run-");
}
