using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Jobs;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Compares the application code that runs during startup with the code that runs in the same application without the library.</summary>
[Tier.System, CpuIntensive]
public sealed class StartupOracleTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 96)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Startup_checks_run_no_application_code_early_or_with_another_provider(int seed)
    {
        var scenario = StartupScenario.Generate(seed);
        var expected = new RecordedApplication(scenario, usesLibrary: false);
        var actual = new RecordedApplication(scenario, usesLibrary: true);

        await expected.RunAsync(services => CreateDocumentedExceptions(scenario, services));
        await actual.RunAsync();

        actual.EarlyCalls.ShouldBe(expected.EarlyCalls, customMessage: scenario.ToString());

        // The later checks can create additional contexts, but only with the provider that the application's own contexts receive.
        var contextCalls = actual.Calls.Where(call => call.Contains("Db ", StringComparison.Ordinal));
        contextCalls.Except(expected.Calls, StringComparer.Ordinal).ShouldBeEmpty(scenario.ToString());
    }

    private static void CreateDocumentedExceptions(StartupScenario scenario, IServiceProvider services)
    {
        // The host validates these options.
        _ = services.GetRequiredService<IOptionsMonitor<RedisLockOptions>>().CurrentValue;
        _ = services.GetRequiredService<IOptionsMonitor<LockingOptions>>().CurrentValue;

        // The host constructs all hosted services and startup filters, with their dependencies, before it starts the first service.
        if (scenario.IsWebApplication)
            _ = services.GetRequiredService<IOptions<LockingOptions>>().Value;
        if (scenario.HasJob)
            _ = services.GetRequiredService<IOptions<JobSchedulerOptions>>().Value;
        if (scenario.HasElection)
            _ = services.GetRequiredService<RecordedApplication.Leader>();
        _ = services.GetRequiredService<IOptions<FencingCleanupOptions>>().Value;

        // A worker could otherwise save through this context without a fence.
        if (scenario is { FencedContext: StartupScenario.ContextKind.ApplicationOptions, UsesTestLocking: false })
            RecordedApplication.UseContext<RecordedApplication.FencedDb>(services);
    }
}
