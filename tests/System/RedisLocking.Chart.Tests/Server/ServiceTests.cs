using System.Globalization;
using System.Net;
using RedisLocking.Chart.Tests.Installations;
using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Server;

/// <summary>Tests that the service starts with the chart's settings. tests/System/pods tests the default installation.</summary>
public sealed class ServiceTests(ChartTools tools) : IDisposable
{
    private readonly string _mounts = Directory.CreateTempSubdirectory("redis-locking-mounts-").FullName;

    public static TheoryData<string> InstallationNames => ["external sentinel", "everything off", "memory", "everything on"];

    public void Dispose() => Directory.Delete(_mounts, recursive: true);

    [Theory]
    [MemberData(nameof(InstallationNames))]
    public async Task Service_accepts_every_setting_of_an_installation(string name)
    {
        var installation = Installation.All[name];
        var chart = await tools.RenderAsync(installation.Values);
        await using var service = await StartAsync(chart, installation.ExistingSecrets);

        using var http = new HttpClient();
        (await http.GetStringAsync(new Uri(service.Address, "/healthz"))).ShouldBe("Healthy");
    }

    [Fact]
    public async Task Service_runs_but_is_not_ready_while_its_Sentinels_are_unavailable()
    {
        var chart = await tools.RenderAsync("""
            store: external
            externalRedis: { topology: sentinel, hosts: ["127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"], sentinel: { masterName: mymaster } }
            """);
        await using var service = await StartAsync(chart, existingSecrets: []);

        using var http = new HttpClient { BaseAddress = service.Address };
        (await http.GetAsync("readyz")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);

        // The service must still be running after a failed readiness check.
        (await http.GetAsync("readyz")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await http.GetAsync("healthz")).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Service_trusts_a_CA_certificate_from_a_Secret()
    {
        await using var redis = await RedisTls.StartAsync();
        var chart = await tools.RenderAsync($$"""
            store: external
            externalRedis:
              hosts: ["127.0.0.1:{{redis.Port}}"]
              tls: { enabled: true, serverName: localhost, caSecret: ca }
            """);
        // Kubernetes mounts a Secret through symbolic links.
        Directory.CreateDirectory(Path.Combine(_mounts, "redis-ca", "..data"));
        await File.WriteAllTextAsync(Path.Combine(_mounts, "redis-ca", "..data", "ca.crt"), redis.Certificate.ExportCertificatePem());
        File.CreateSymbolicLink(Path.Combine(_mounts, "redis-ca", "ca.crt"), Path.Combine("..data", "ca.crt"));
        await using var service = await StartAsync(chart, existingSecrets: []);

        using var http = new HttpClient();
        await Eventually.BecomesTrueAsync(
            async () => (await http.GetAsync(new Uri(service.Address, "/readyz"))).StatusCode == HttpStatusCode.OK,
            "the service trusts the CA certificate and connects to Redis",
            TimeSpan.FromMinutes(2));
    }

    [Fact]
    public async Task Helm_test_fails_and_reports_401_with_a_wrong_key()
    {
        // Each rendering generates its own key, so the service doesn't know the key of this chart's test pod.
        var chart = await tools.RenderAsync();
        await using var service = await StartAsync(await tools.RenderAsync("{ store: memory, replicas: 1 }"), existingSecrets: []);

        var test = await RunHelmTestAsync(chart, service.Address);

        test.ExitCode.ShouldBe(1);
        test.Output.ShouldContain("returned 401 instead of 201");
    }

    [Fact]
    public async Task Image_health_check_fails_when_no_service_is_listening() => (await ServiceProcess.CheckHealthAsync(LoopbackPort.Pick())).ShouldBe(1);

    private static Container GetServiceContainer(RenderedChart chart) => PodTemplate.From(chart.OfKind("Deployment").Single())!.Containers.Single();

    private async Task<CommandResult> RunHelmTestAsync(RenderedChart chart, Uri service)
    {
        var container = chart.GetPod("Pod", "locks-redis-locking-test").Containers.Single();
        var environment = ContainerEnvironment.Read(chart, container, new Dictionary<string, string>());
        environment["LOCKS"].ShouldBe("http://locks-redis-locking:80");
        environment["LOCKS"] = service.GetLeftPart(UriPartial.Authority);
        var command = container.Json["command"].Items().Select(part => part.ToString()).ToList();
        return await tools.Image.RunAsync(command, ServiceProcess.WithDeadProxy(environment));
    }

    /// <summary>Starts the service with a temporary directory for its mounts.</summary>
    private async Task<ServiceProcess> StartAsync(RenderedChart chart, IEnumerable<string> existingSecrets)
    {
        var container = GetServiceContainer(chart);
        var keys = chart.OfKind("Secret").SingleOrDefault(secret => secret.Data.ContainsKey("keys.json"));
        if (keys is not null)
        {
            Directory.CreateDirectory(Path.Combine(_mounts, "api-keys"));
            await File.WriteAllTextAsync(Path.Combine(_mounts, "api-keys", "keys.json"), keys.Data["keys.json"]);
        }
        var environment = ContainerEnvironment.Read(chart, container, existingSecrets.ToDictionary(key => key, _ => "a-password"))
            .ToDictionary(variable => variable.Key, variable => variable.Value.Replace("/etc/redis-locking/", $"{_mounts}/"));
        if (environment.ContainsKey("Metrics__Port"))
            environment["Metrics__Port"] = LoopbackPort.Pick().ToString(CultureInfo.InvariantCulture);
        return await ServiceProcess.StartAsync(environment);
    }
}
