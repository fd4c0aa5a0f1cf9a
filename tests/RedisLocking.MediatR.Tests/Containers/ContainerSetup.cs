using Autofac;
using Autofac.Extensions.DependencyInjection;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RedisLocking.MediatR.Tests.Containers;

internal enum ContainerKind
{
    Default,
    AutofacPopulatedFirst,
    AutofacPopulatedLast,
}

/// <summary>Specifies a registration call. The members after <see cref="AddMediatR"/> are optional, and each adds pipeline steps.</summary>
internal enum SetupCall
{
    AddRedisLocks,
    AddMediatR,
    AddMediatRWithSteps,
    Add,
    TryAdd,
    TryAddForOneRequest,
    TryAddForStreams,
    InsertFirst,
}

/// <summary>A host that can be built with and without <c>AddRedisLocks</c>.</summary>
internal sealed record ContainerSetup(bool UsesHostBuilder, ContainerKind Container, SetupCall[] Calls)
{
    public static ContainerSetup Generate(int seed)
    {
        var random = new Random(seed);
        var optionalCalls = Enum.GetValues<SetupCall>()
            .Where(call => call > SetupCall.AddMediatR)
            .Where(_ => random.Next(2) == 0);
        SetupCall[] calls = [SetupCall.AddRedisLocks, SetupCall.AddMediatR, .. optionalCalls];
        random.Shuffle(calls);
        var usesHostBuilder = random.Next(3) == 0;
        var container = random.GetItems(Enum.GetValues<ContainerKind>(), 1)[0];
        return new ContainerSetup(usesHostBuilder, container, calls);
    }

    public static void AddHandlers(IServiceCollection services)
    {
        foreach (var handler in typeof(TracedHandler).GetInterfaces())
            services.AddTransient(handler, typeof(TracedHandler));
    }

    public static void Apply(SetupCall call, IServiceCollection services)
    {
        switch (call)
        {
            case SetupCall.AddRedisLocks:
                // AddRedisLocks needs the host builder, so the caller invokes it. This adds only the in-memory locks.
                services.AddTestLocking();
                break;
            case SetupCall.AddMediatR:
                services.AddMediatR(configuration => DisableScanning(configuration));
                break;
            case SetupCall.AddMediatRWithSteps:
                services.AddMediatR(configuration =>
                    DisableScanning(configuration).AddOpenBehavior(typeof(AddedInMediatR<,>)).AddOpenRequestPostProcessor(typeof(PostProcessor<,>)));
                break;
            case SetupCall.Add:
                services.AddTransient(typeof(IPipelineBehavior<,>), typeof(Added<,>));
                break;
            case SetupCall.TryAdd:
                services.TryAddTransient(typeof(IPipelineBehavior<,>), typeof(AddedIfMissing<,>));
                break;
            case SetupCall.TryAddForOneRequest:
                services.TryAddTransient<IPipelineBehavior<InvoiceRequest, string>, InvoiceBehavior>();
                break;
            case SetupCall.TryAddForStreams:
                services.TryAddTransient(typeof(IStreamPipelineBehavior<,>), typeof(StreamBehavior<,>));
                break;
            default:
                services.Insert(0, ServiceDescriptor.Transient(typeof(IPipelineBehavior<,>), typeof(InsertedFirst<,>)));
                break;
        }
    }

    public static MediatRServiceConfiguration DisableScanning(MediatRServiceConfiguration configuration)
    {
        configuration.TypeEvaluator = _ => false;
        return configuration.RegisterServicesFromAssemblyContaining<PlainRequest>();
    }

    public ContainerSetup WithoutLocks() => this with { Calls = [.. Calls.Where(call => call != SetupCall.AddRedisLocks)] };

    public IHost Build(ILoggerFactory log) => UsesHostBuilder ? BuildWithHostBuilder(log) : BuildWithApplicationBuilder(log);

    public override string ToString() => $"{(UsesHostBuilder ? "HostBuilder" : "HostApplicationBuilder")}, {Container}: {string.Join(", ", Calls)}";

    private static void AddSharedServices(IServiceCollection services, ILoggerFactory log) =>
        AddHandlers(services.AddSingleton(log).AddSingleton<PipelineTrace>());

    private IHost BuildWithApplicationBuilder(ILoggerFactory log)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        AddSharedServices(builder.Services, log);
        foreach (var call in Calls)
        {
            if (call == SetupCall.AddRedisLocks)
                builder.AddRedisLocks();
            Apply(call, builder.Services);
        }

        if (Container != ContainerKind.Default)
            builder.ConfigureContainer(new AutofacFactory(Container));
        return builder.Build();
    }

    private IHost BuildWithHostBuilder(ILoggerFactory log)
    {
        var builder = new HostBuilder().ConfigureServices(services => AddSharedServices(services, log));
        foreach (var call in Calls)
        {
            if (call == SetupCall.AddRedisLocks)
                builder.AddRedisLocks();
            builder.ConfigureServices(services => Apply(call, services));
        }

        if (Container != ContainerKind.Default)
            builder.UseServiceProviderFactory(new AutofacFactory(Container));
        return builder.Build();
    }

    private sealed class AutofacFactory(ContainerKind kind) : IServiceProviderFactory<ContainerBuilder>
    {
        public ContainerBuilder CreateBuilder(IServiceCollection services)
        {
            var builder = new ContainerBuilder();
            if (kind == ContainerKind.AutofacPopulatedFirst)
                builder.Populate(services);
            builder.RegisterGeneric(typeof(AddedInContainer<,>)).As(typeof(IPipelineBehavior<,>));
            if (kind == ContainerKind.AutofacPopulatedLast)
                builder.Populate(services);
            return builder;
        }

        public IServiceProvider CreateServiceProvider(ContainerBuilder containerBuilder) => new AutofacServiceProvider(containerBuilder.Build());
    }
}
