using Autofac;
using Autofac.Extensions.DependencyInjection;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Containers;

/// <summary>Tests applications in which MediatR and its handlers are registered in a container other than the host's.</summary>
[Tier.Unit]
public sealed class SeparateContainerTests : IDisposable
{
    private const string UnreachableWarning = "are not registered in the host's container";

    private readonly RecordedLog _log = new(LogLevel.Warning);
    private readonly PipelineTrace _trace = new();

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Startup_warns_about_locked_requests_whose_handler_class_is_not_registered()
    {
        using var host = await StartHostAsync();

        var warning = _log.Lines.Single(line => line.Contains(UnreachableWarning, StringComparison.Ordinal));
        warning.ShouldContain(typeof(OrderRequest).FullName!);
        warning.ShouldContain(typeof(ExportRequest).FullName!);
        warning.ShouldNotContain(nameof(PlainRequest));
        warning.ShouldNotContain(nameof(RequestWithoutHandler));
    }

    [Fact]
    public async Task Startup_does_not_warn_about_locked_requests_whose_handler_is_registered()
    {
        using var host = await StartHostAsync(services => ContainerSetup.AddHandlers(services.AddSingleton(_trace)));

        _log.Count(typeof(OrderRequest).Namespace!).ShouldBe(0);
    }

    [Fact]
    public async Task The_documented_behavior_acquires_the_lock_in_a_module_container_of_Autofac()
    {
        using var host = await StartHostAsync();
        var module = new ContainerBuilder();
        #region mediatr-autofac
        module.RegisterInstance(host.Services.GetRequiredService<IMessageLocks>());
        module.RegisterGeneric(typeof(LockBehavior<,>)).As(typeof(IPipelineBehavior<,>));   // before other behaviors
        #endregion
        module.RegisterGeneric(typeof(AddedInContainer<,>)).As(typeof(IPipelineBehavior<,>));
        module.RegisterInstance(_trace);
        module.RegisterType<TracedHandler>().AsImplementedInterfaces();
        await using var services = new AutofacServiceProvider(module.Build());

        await ShouldLockAsync(new Mediator(services), host);
    }

    [Fact]
    public async Task The_documented_behavior_acquires_the_lock_in_Simple_Injector()
    {
        using var host = await StartHostAsync();
        await using var container = new SimpleInjector.Container();
        #region mediatr-simple-injector
        container.RegisterInstance(host.Services.GetRequiredService<IMessageLocks>());
        container.Collection.Append(typeof(IPipelineBehavior<,>), typeof(LockBehavior<,>));   // before other behaviors
        #endregion
        container.Collection.Append(typeof(IPipelineBehavior<,>), typeof(AddedInContainer<,>));
        container.RegisterInstance(_trace);
        container.Register<IRequestHandler<OrderRequest, string>, TracedHandler>();
        container.Verify();

        await ShouldLockAsync(new Mediator(container), host);
    }

    private async Task<IHost> StartHostAsync(Action<IServiceCollection>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddRedisLocks();
        builder.Services.AddTestLocking().AddSingleton<ILoggerFactory>(_log);
        configure?.Invoke(builder.Services);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private async Task ShouldLockAsync(Mediator mediator, IHost host)
    {
        var locks = host.Services.GetRequiredService<ILockProvider>();
        await using var held = await SeparateAsyncFlow.RunAsync(() => locks.Mutex("order:2").AcquireAsync(TimeSpan.Zero).AsTask());

        await mediator.Send(new OrderRequest(1));
        await Should.ThrowAsync<LockConflictException>(() => mediator.Send(new OrderRequest(2)));

        _trace.Steps.ShouldBe([("AddedInContainer", true), ("TracedHandler", true)]);
    }

    #region mediatr-container-behavior
    public sealed class LockBehavior<TRequest, TResponse>(IMessageLocks locks) : IPipelineBehavior<TRequest, TResponse> where TRequest : notnull
    {
        public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
            locks.RunAsync(request, token => next(token), cancellationToken);
    }
    #endregion

    [Locked("contract")]
    private sealed record RequestWithoutHandler : IRequest;
}
