using RedisLocking.Chart.Tests.Rendering;
using RedisLocking.Chart.Tests.Server;
using RedisLocking.Chart.Tests.Tools;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Provides a base class for tests that run the chart's three Redis pods and its service as processes.</summary>
[Trait("Category", "Kubernetes")]
public abstract class RunningChart : IAsyncLifetime
{
    /// <summary>The timeout for conditions. It's long because a Sentinel that is starved of CPU for 2 seconds takes no action for the next 30.</summary>
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("redis-locking-pods-").FullName;
    private readonly ChartTools _tools;
    private ServiceProcess? _service;

    private protected RunningChart(ChartTools tools)
    {
        _tools = tools;
        Pods = [.. Enumerable.Range(0, 3).Select(CreatePod)];
    }

    private protected LoopbackNetwork Network { get; } = new();

    private protected IReadOnlyList<RedisPod> Pods { get; }

    private protected RenderedChart Replicated { get; private set; } = null!;

    private protected ServiceClient Client { get; } = new();

    public async ValueTask InitializeAsync() => Replicated = await RenderAsync(isReplicated: true);

    public async ValueTask DisposeAsync()
    {
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
            TestContext.Current.TestOutputHelper!.WriteLine(string.Concat(Pods.Select(pod => pod.Log)));
        await StopServiceAsync();
        Client.Dispose();
        foreach (var pod in Pods)
            await pod.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected static Task WaitUntilAsync(Func<Task<bool>> condition, string expectation) => Eventually.BecomesTrueAsync(
        async () =>
        {
            // Each check starts a process, so poll slowly.
            await Task.Delay(200);
            return await condition();
        },
        expectation,
        WaitTimeout);

    private protected static Task WaitUntilLoggedAsync(ServerProcess process, string text) =>
        WaitUntilAsync(() => Task.FromResult(process.Log.Contains(text, StringComparison.Ordinal)), $"the log contains '{text}'");

    private protected static Task WaitUntilReadyAsync(params IEnumerable<RedisPod> pods)
    {
        return Task.WhenAll(pods.Select(pod => WaitUntilAsync(() => IsPromotableAsync(pod), $"the pod at {pod.Address} is ready and can be promoted")));

        // The Sentinels never promote a replica with the priority 0.
        static async Task<bool> IsPromotableAsync(RedisPod pod)
        {
            if (!await pod.IsReadyAsync())
                return false;

            return !await pod.HasReplicationInfoAsync("slave_priority:0");
        }
    }

    private protected static Task WaitUntilReplicaAsync(RedisPod pod) =>
        WaitUntilAsync(() => pod.HasReplicationInfoAsync("master_link_status:up"), $"the pod at {pod.Address} is a replica");

    private protected static async Task ShouldStartAsReplicaAsync(RedisPod pod)
    {
        await WaitUntilLoggedAsync(pod.Redis, "Ready to accept connections");

        // Each log line has the role after the process ID: M for a primary, and S for a replica.
        pod.Redis.Log.ShouldMatch(@"\d:S .* Ready to accept connections");
        await WaitUntilReplicaAsync(pod);
    }

    private protected RedisPod CreatePod(int ordinal) => new(ordinal, Path.Combine(_folder, $"pod-{ordinal}"), Network, _tools.Image);

    private protected Task<RenderedChart> RenderAsync(bool isReplicated) => _tools.RenderAsync($$"""
        redis: { replication: { enabled: {{(isReplicated ? "true" : "false")}} }, auth: { existingSecret: redis } }
        apiKeys: { allowAnonymous: true }
        metrics: { enabled: false }
        """);

    /// <summary>Starts all pods and the service, stores a value, and acquires a lock. Pod 0 is the primary.</summary>
    private protected async Task InstallAsync()
    {
        // On a busy machine, pod 0 can start so late that the Sentinels fail over. Use a long failure timeout until it's running.
        const string DownAfter = "down-after-milliseconds";
        var setting = Replicated.Get("ConfigMap", LoopbackNetwork.Name).Data
            .SelectMany(file => file.Value.Split('\n'))
            .Single(line => line.StartsWith($"sentinel {DownAfter} ", StringComparison.Ordinal));
        await StartPodsAsync(text => text.Replace(setting, $"sentinel {DownAfter} locks 600000"));
        await StartServiceAsync(Replicated);
        await WaitUntilReadyAsync(Pods);
        await Client.StoreAndAcquireAsync();

        var configuredTimeout = setting.Split(' ')[^1];
        foreach (var pod in Pods)
            (await pod.RunSentinelCliAsync("set", "locks", DownAfter, configuredTimeout)).Trim().ShouldBe("OK");
        (await Pods[0].HasReplicationInfoAsync("role:master")).ShouldBeTrue();
    }

    private protected Task StartPodsAsync(Func<string, string>? edit = null) => Task.WhenAll(Pods.Select(pod => pod.StartAsync(Replicated, edit)));

    private protected Task KillPodsAsync() => Task.WhenAll(Pods.Select(pod => pod.KillAsync()));

    /// <summary>Replaces the running service with a new one. The client keeps its leases.</summary>
    private protected async Task StartServiceAsync(RenderedChart chart)
    {
        await StopServiceAsync();
        var container = chart.GetPod("Deployment", "locks-redis-locking").Containers.Single();
        var environment = ContainerEnvironment.Read(chart, container, new Dictionary<string, string> { ["redis/redis-password"] = RedisPod.Password });
        environment["Redis__ConnectionString"] = Network.Resolve(environment["Redis__ConnectionString"]);
        environment["ASPNETCORE_URLS"] = "http://127.0.0.1:0";
        _service = await ServiceProcess.StartAsync(environment);
        Client.Service = _service.Address;
    }

    private async Task StopServiceAsync()
    {
        var service = Interlocked.Exchange(ref _service, null);
        if (service is not null)
            await service.DisposeAsync();
    }
}
