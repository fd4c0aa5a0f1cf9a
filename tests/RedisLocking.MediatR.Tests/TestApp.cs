using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests;

/// <summary>A test application with MediatR, <c>AddRedisLocks</c>, in-memory locks, and the handlers that a test adds.</summary>
internal sealed class TestApp : IAsyncDisposable
{
    private readonly Lazy<ServiceProvider> _provider;

    /// <param name="configure">A callback that adds pipeline steps.</param>
    /// <param name="usesAddLocking">True to also call <c>AddLocking</c>, before the other pipeline steps.</param>
    public TestApp(Action<MediatRServiceConfiguration>? configure = null, bool usesAddLocking = false)
    {
        Services.AddRedisLocks();
        Services.AddSingleton<TimeProvider>(Time).AddInMemoryLocking().AddLogging().AddMediatR(configuration =>
        {
            configuration.RegisterServicesFromAssemblyContaining<TestApp>();
            configuration.TypeEvaluator = _ => false; // Each test registers its own handlers.
            if (usesAddLocking)
                configuration.AddLocking();
            configure?.Invoke(configuration);
        });
        _provider = new Lazy<ServiceProvider>(() => Services.BuildServiceProvider(validateScopes: true));
    }

    public ServiceCollection Services { get; } = [];

    public ManualTime Time { get; } = new();

    public ISender Sender => Get<ISender>();

    public ILockProvider Locks => Get<ILockProvider>();

    public ILockLeaseAccessor Accessor => Get<ILockLeaseAccessor>();

    public T Get<T>()
        where T : notnull =>
        _provider.Value.GetRequiredService<T>();

    public TestApp Handle<TRequest, TResponse>(Func<TRequest, CancellationToken, Task<TResponse>> handle)
        where TRequest : IRequest<TResponse>
    {
        Services.AddSingleton<IRequestHandler<TRequest, TResponse>>(new Handler<TRequest, TResponse>(handle));
        return this;
    }

    public TestApp Handle<TRequest, TResponse>(Func<TRequest, TResponse> handle)
        where TRequest : IRequest<TResponse> =>
        Handle<TRequest, TResponse>((request, _) => Task.FromResult(handle(request)));

    public TestApp Stream<TRequest, TResponse>(Func<TRequest, CancellationToken, IAsyncEnumerable<TResponse>> stream)
        where TRequest : IStreamRequest<TResponse>
    {
        Services.AddSingleton<IStreamRequestHandler<TRequest, TResponse>>(new StreamHandler<TRequest, TResponse>(stream));
        return this;
    }

    /// <summary>Starts the hosted services, as a host would.</summary>
    public async Task StartAsync()
    {
        foreach (var service in Get<IEnumerable<IHostedService>>())
            await service.StartAsync(default);
    }

    public async Task ShouldBeFreeAsync(LockName name)
    {
        await using var lease = await SeparateAsyncFlow.RunAsync(() => Locks.Mutex(name).TryAcquireAsync().AsTask());
        lease.ShouldNotBeNull($"'{name}' is held.");
    }

    public async Task ShouldBeHeldAsync(LockName name)
    {
        await using var lease = await SeparateAsyncFlow.RunAsync(() => Locks.Mutex(name).TryAcquireAsync().AsTask());
        lease.ShouldBeNull($"'{name}' is free.");
    }

    public async ValueTask DisposeAsync()
    {
        if (_provider.IsValueCreated)
            await _provider.Value.DisposeAsync();
    }

    private sealed class Handler<TRequest, TResponse>(Func<TRequest, CancellationToken, Task<TResponse>> handle) : IRequestHandler<TRequest, TResponse>
        where TRequest : IRequest<TResponse>
    {
        public Task<TResponse> Handle(TRequest request, CancellationToken cancellationToken) => handle(request, cancellationToken);
    }

    private sealed class StreamHandler<TRequest, TResponse>(Func<TRequest, CancellationToken, IAsyncEnumerable<TResponse>> stream)
        : IStreamRequestHandler<TRequest, TResponse>
        where TRequest : IStreamRequest<TResponse>
    {
        public IAsyncEnumerable<TResponse> Handle(TRequest request, CancellationToken cancellationToken) => stream(request, cancellationToken);
    }
}
