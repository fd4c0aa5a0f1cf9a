using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Jobs;
using RedisLocking.Testing;

namespace RedisLocking.SetUp.Tests.Registrations;

/// <summary>Verifies that startup fails before the first hosted service starts. With an <see cref="IHostBuilder"/>, that can be the web server.</summary>
[Tier.Unit]
public sealed class StartupOrderTests
{
    private const string Yearly = "0 0 1 1 *";

    private static readonly Dictionary<string, Action<IServiceCollection>> InvalidSetups = new(StringComparer.Ordinal)
    {
        ["has no effect on a service"] = services => services.AddRedisLocks().AddTestLocking().AddSingleton<LockedService>(),
        ["Unable to resolve service"] = services => services.AddTestLocking().AddCronJob<Report>("report", Yearly),
        ["AddFence<FencedDb>"] = AddHandler<RecordedApplication.Order>,
        ["AddFence<TContext>"] = AddHandler<RecordedApplication.Refund>,
        ["ILockProvider"] = services => services.AddSingleton("title").AddLeaderElectedService<Report>("report"),
    };

    private readonly Worker _worker = new();

    public static TheoryData<string> Errors => [.. InvalidSetups.Keys];

    [Theory]
    [MemberData(nameof(Errors))]
    public async Task Invalid_setup_fails_before_a_hosted_service_starts(string error)
    {
        using var host = Build(InvalidSetups[error]);

        (await Should.ThrowAsync<InvalidOperationException>(() => host.StartAsync())).Message.ShouldContain(error);

        _worker.HasStarted.ShouldBeFalse();
    }

    [Fact]
    public async Task Missing_connection_string_fails_the_startup_after_the_previous_hosted_services()
    {
        using var host = Build(services => services.AddRedisLocks());

        (await Should.ThrowAsync<InvalidOperationException>(() => host.StartAsync())).Message.ShouldContain("no Redis connection configured");

        _worker.HasStarted.ShouldBeTrue();
    }

    [Fact]
    public async Task Attribute_on_a_service_fails_the_startup_before_the_port_opens()
    {
        const string UnboundAddress = "http://127.0.0.1:0";
        var builder = WebApplication.CreateSlimBuilder(["--Logging:LogLevel:Default=None"]);
        builder.Services.AddRedisLocks().AddTestLocking().AddSingleton<LockedService>();
        await using var app = builder.Build();
        app.Urls.Add(UnboundAddress);

        (await Should.ThrowAsync<InvalidOperationException>(() => app.StartAsync())).Message.ShouldContain("has no effect on a service");

        app.Urls.ShouldBe([UnboundAddress]);
    }

    [Fact]
    public async Task Provider_and_job_can_depend_on_a_previous_hosted_service()
    {
        bool? hadWorkerStarted = null;
        using var host = Build(services => services.AddRedisLocks()
            .AddSingleton<ILockProvider>(_ => _worker.HasStarted ? new TestLocks() : throw new InvalidOperationException("Not connected yet."))
            .AddSingleton(_ =>
            {
                hadWorkerStarted = _worker.HasStarted;
                return "title";
            })
            .AddCronJob<Report>("report", Yearly));

        await host.StartAsync();
        await host.StopAsync();

        hadWorkerStarted.ShouldBe(true);
    }

    private static void AddHandler<TRequest>(IServiceCollection services)
        where TRequest : MediatR.IRequest =>
        services.AddRedisLocks().AddTestLocking().AddTransient<MediatR.IRequestHandler<TRequest>>(_ => throw new NotSupportedException());

    private IHost Build(Action<IServiceCollection> configure) =>
        new HostBuilder().ConfigureServices(services => configure(services.AddSingleton<IHostedService>(_worker))).Build();

    [Locked("service")]
    private sealed class LockedService;

    private sealed class Report(string title) : ICronJob, ILeaderElectedService
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => Task.FromResult(title);

        public Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken) => Task.FromResult(title);
    }

    private sealed class Worker : IHostedService
    {
        public bool HasStarted { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            HasStarted = true;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
