using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Containers;

/// <summary>Compares generated hosts with the same hosts without <c>AddRedisLocks</c>.</summary>
[Tier.System, CpuIntensive]
public sealed class GeneratedSetupTests
{
    private static readonly object[] Requests =
        [new PlainRequest(), new OrderRequest(1), new InvoiceRequest(), new GenericRequest<int>(1), new ExportRequest()];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 60)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task AddRedisLocks_preserves_the_pipeline_steps_and_reports_each_step_outside_the_lock(int seed)
    {
        var setup = ContainerSetup.Generate(seed);
        using var log = new RecordedLog(LogLevel.Warning);
        using var reference = setup.WithoutLocks().Build(log);
        using var host = setup.Build(log);

        foreach (var request in Requests)
        {
            var expected = await SendAsync(reference, request);

            // Send the request twice, to verify that a warning is logged only once.
            await SendAsync(host, request);
            var actual = await SendAsync(host, request);

            var description = $"{request} in {setup}";
            actual.Select(step => step.Step).ShouldBe(expected.Select(step => step.Step), description);
            actual.Single(step => step.Step == nameof(TracedHandler)).IsLocked.ShouldBe(request is not PlainRequest, description);

            var unlocked = actual.Where(step => request is not PlainRequest && !step.IsLocked).Select(step => step.Step).ToList();
            var warnings = log.Lines.Where(line => line.Contains(request.GetType().FullName!, StringComparison.Ordinal)).ToList();
            if (unlocked.Count == 0)
                warnings.ShouldBeEmpty(description);
            else
                warnings.ShouldHaveSingleItem(description).ShouldStartWith($"The behaviors {string.Join(", ", unlocked)} run outside the lock");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TryAdd_after_AddRedisLocks_registers_the_behavior_under_the_lock(bool usesHostBuilder)
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var setup = new ContainerSetup(usesHostBuilder, ContainerKind.Default, [SetupCall.AddRedisLocks, SetupCall.TryAdd, SetupCall.AddMediatR]);
        using var host = setup.Build(log);

        (await SendAsync(host, new GenericRequest<int>(1))).ShouldBe([("AddedIfMissing", true), ("TracedHandler", true)]);
    }

    [Fact]
    public async Task A_service_provider_that_is_built_before_the_host_acquires_the_lock()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddRedisLocks();
        ContainerSetup.AddHandlers(builder.Services.AddTestLocking().AddSingleton<PipelineTrace>());
        ContainerSetup.Apply(SetupCall.AddMediatR, builder.Services);
        await using var provider = builder.Services.BuildServiceProvider();

        await provider.GetRequiredService<ISender>().Send(new OrderRequest(1));

        provider.GetRequiredService<PipelineTrace>().Steps.ShouldBe([("TracedHandler", true)]);
    }

    [Fact]
    public async Task Startup_without_the_HostBuilding_event_fails_unless_AddLocking_is_called()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddRedisLocks();
        builder.Services.AddTestLocking();
        await using var invalid = builder.Services.BuildServiceProvider();
        (await Should.ThrowAsync<InvalidOperationException>(() => CheckAsync(invalid))).Message.ShouldContain("Call AddLocking() in AddMediatR");

        ContainerSetup.AddHandlers(builder.Services.AddSingleton<PipelineTrace>());
        builder.Services.AddMediatR(configuration => ContainerSetup.DisableScanning(configuration).AddLocking());
        await using var corrected = builder.Services.BuildServiceProvider();
        await CheckAsync(corrected);

        (await PipelineTrace.SendAsync(corrected, new GenericRequest<int>(1))).ShouldBe([("TracedHandler", true)]);

        Task CheckAsync(IServiceProvider provider) => new UnguardedRequestsCheck(builder.Services, provider).StartAsync(CancellationToken.None);
    }

    [Fact]
    public async Task A_behavior_that_is_added_before_AddLocking_runs_outside_the_lock_without_a_warning()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddRedisLocks();
        ContainerSetup.AddHandlers(builder.Services.AddTestLocking().AddSingleton<PipelineTrace>().AddSingleton<ILoggerFactory>(log));
        builder.Services.AddMediatR(configuration => ContainerSetup.DisableScanning(configuration).AddOpenBehavior(typeof(Added<,>)).AddLocking());
        using var host = builder.Build();

        (await SendAsync(host, new OrderRequest(1))).ShouldBe([("Added", false), ("TracedHandler", true)]);
        log.Lines.ShouldBeEmpty();
    }

    private static Task<List<(string Step, bool IsLocked)>> SendAsync(IHost host, object request) => PipelineTrace.SendAsync(host.Services, request);
}
