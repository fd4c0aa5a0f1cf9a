using System.Diagnostics;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.MediatR.Tests.Containers;

/// <summary>Tests the services between the call to <c>AddRedisLocks</c> and the time when a host is built, if there is one.</summary>
[Tier.Unit]
public sealed class RegistrationTimeTests
{
    private static readonly Type OpenBehavior = typeof(IPipelineBehavior<,>);
    private static readonly object[] Requests = [new OrderRequest(1), new InvoiceRequest(), new GenericRequest<int>(1)];

    private static readonly Action<IServiceCollection>[] Changes =
    [
        services => services.AddTransient(OpenBehavior, typeof(AddedInContainer<,>)),
        services => services.TryAddTransient(OpenBehavior, typeof(AddedIfMissing<,>)),
        services => services.TryAddTransient<IPipelineBehavior<OrderRequest, string>, AddedIfMissing<OrderRequest, string>>(),
        services => services.Replace(ServiceDescriptor.Transient(OpenBehavior, typeof(AddedInMediatR<,>))),
        services => services.RemoveAll(OpenBehavior),
        services => services.Where(service => service.ServiceType == OpenBehavior && service.ImplementationType != typeof(Added<,>))
            .ToList().ForEach(service => services.Remove(service)),
    ];

    public static MatrixTheoryData<int, int> ChangePairs => new(Enumerable.Range(0, Changes.Length), Enumerable.Range(0, Changes.Length));

    [Theory]
    [MemberData(nameof(ChangePairs))]
    public async Task AddRedisLocks_after_open_behaviors_preserves_later_changes_to_the_pipeline(int first, int second)
    {
        using var reference = Build(addsLocks: false);
        using var host = Build(addsLocks: true);

        var expected = await PipelineTrace.SendAsync(reference.Services, new OrderRequest(1));
        (await PipelineTrace.SendAsync(host.Services, new OrderRequest(1))).ShouldBe(expected.Select(step => (step.Step, true)));

        IHost Build(bool addsLocks)
        {
            var builder = Host.CreateEmptyApplicationBuilder(settings: null);
            AddApplication(builder.Services).AddTransient(OpenBehavior, typeof(InsertedFirst<,>)).AddTransient(OpenBehavior, typeof(Added<,>));
            if (addsLocks)
                builder.Services.AddRedisLocks().AddInMemoryLocking();
            Changes[first](builder.Services);
            Changes[second](builder.Services);
            return builder.Build();
        }
    }

    [Fact]
    public async Task Early_provider_locks_all_requests_if_an_open_behavior_precedes_AddRedisLocks()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        AddApplication(builder.Services).AddTransient(OpenBehavior, typeof(Added<,>)).AddRedisLocks().AddInMemoryLocking();
        await using var provider = builder.Services.BuildServiceProvider();

        await ShouldLockAllRequestsAsync(provider, "Added", "TracedHandler");
    }

    [Fact]
    public async Task AddRedisLocks_locks_all_requests_without_a_host()
    {
        await using var provider = AddApplication(new ServiceCollection()).AddRedisLocks().AddInMemoryLocking().BuildServiceProvider();

        await ShouldLockAllRequestsAsync(provider, "TracedHandler");
    }

    [Fact]
    public async Task AddRedisLocks_in_ConfigureServices_registers_immediately_even_after_another_host_was_built()
    {
        using var previousHost = new HostBuilder().AddRedisLocks().Build();
        IServiceCollection copy = new ServiceCollection();
        using var host = new HostBuilder().ConfigureServices(services => copy.Add(AddApplication(services).AddRedisLocks().AddInMemoryLocking())).Build();
        await using var provider = copy.BuildServiceProvider();

        await ShouldLockAllRequestsAsync(provider, "TracedHandler");
        await ShouldLockAllRequestsAsync(host.Services, "TracedHandler");
    }

    [Fact]
    public async Task Test_factory_can_remove_the_behaviors_in_every_host_of_the_process()
    {
        for (var run = 0; run < 2; run++)
        {
            var builder = Host.CreateEmptyApplicationBuilder(settings: null);
            using var factory = DiagnosticListener.AllListeners.Subscribe(new BehaviorRemover(builder.Services));
            AddApplication(builder.AddRedisLocks().Services).AddInMemoryLocking().AddTransient(OpenBehavior, typeof(Added<,>));
            using var host = builder.Build();

            await ShouldLockAllRequestsAsync(host.Services, "TracedHandler");
        }
    }

    private static IServiceCollection AddApplication(IServiceCollection services)
    {
        ContainerSetup.AddHandlers(services);
        ContainerSetup.Apply(SetupCall.AddMediatR, services);
        return services.AddSingleton<PipelineTrace>();
    }

    private static async Task ShouldLockAllRequestsAsync(IServiceProvider services, params string[] steps)
    {
        foreach (var request in Requests)
            (await PipelineTrace.SendAsync(services, request)).ShouldBe(steps.Select(step => (step, true)), $"{request}");
    }

    /// <summary>Changes the services of one host through the <c>HostBuilding</c> event, as <c>WebApplicationFactory</c> does.</summary>
    private sealed class BehaviorRemover(IServiceCollection target) : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "Microsoft.Extensions.Hosting")
                value.Subscribe(this);
        }

        public void OnNext(KeyValuePair<string, object?> value) => (value.Value as IHostBuilder)?.ConfigureServices(services =>
        {
            if (ReferenceEquals(services, target))
                services.RemoveAll(OpenBehavior);
        });

        public void OnCompleted()
        {
            // There's nothing to release.
        }

        public void OnError(Exception error) => throw error;
    }
}
