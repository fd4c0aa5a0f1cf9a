using MediatR;
using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace RedisLocking.MediatR.Tests.DependencyInjection;

[Tier.Unit]
public sealed class AddRedisLocksTests
{
    public static TheoryData<string> Orders =>
    [
        "locking provider mediatr",
        "locking mediatr provider",
        "mediatr locking provider",
        "locking mediatr locking provider",
    ];

    [Theory]
    [MemberData(nameof(Orders))]
    public async Task Each_step_runs_once_under_the_lock_in_the_sender_scope_for_any_registration_order(string order) =>
        (await SendAsync(order, usesAddLocking: false)).ShouldBe(["before order:1", "behavior order:1", "handler order:1", "after order:1"]);

    [Theory]
    [MemberData(nameof(Orders))]
    public async Task Position_chosen_by_AddLocking_applies_for_any_registration_order(string order) =>
        (await SendAsync(order, usesAddLocking: true)).ShouldBe(["before ", "behavior ", "handler order:1", "after "]);

    [Fact]
    public void Registering_a_provider_does_not_block_TryAdd_of_a_behavior()
    {
        var services = new ServiceCollection().AddInMemoryLocking();

        services.TryAddTransient(typeof(IPipelineBehavior<,>), typeof(RequestPreProcessorBehavior<,>));

        services.ShouldContain(service => service.ImplementationType == typeof(RequestPreProcessorBehavior<,>));
    }

    [Fact]
    public async Task Application_exception_handler_receives_the_lock_conflict()
    {
        var services = new ServiceCollection().AddRedisLocks().AddInMemoryLocking()
            .AddSingleton(new List<string>()).AddTransient<IRequestHandler<Pay>, RecordingSteps>();
        services.AddTransient<IRequestExceptionHandler<Pay, Unit, LockConflictException>, RecordingSteps>().AddMediatR(configuration =>
        {
            configuration.TypeEvaluator = _ => false;
            configuration.RegisterServicesFromAssemblyContaining<Pay>();
        });
        await using var provider = services.BuildServiceProvider();
        await using var other = await provider.GetRequiredService<ILockProvider>().Mutex("order:1").AcquireAsync(TimeSpan.Zero);

        // RecordingSteps handles the conflict, so the call doesn't throw.
        await provider.GetRequiredService<ISender>().Send(new Pay(1));

        provider.GetRequiredService<List<string>>().ShouldBe(["conflict "]);
    }

    private static async Task<List<string>> SendAsync(string order, bool usesAddLocking)
    {
        var services = new ServiceCollection().AddScoped(_ => new List<string>());
        foreach (var call in order.Split(' '))
        {
            if (call is "provider")
                services.AddInMemoryLocking();
            else if (call is "locking")
                services.AddRedisLocks();
            else
                services.AddTransient<IRequestHandler<Pay>, RecordingSteps>().AddMediatR(Configure);
        }
        await using var provider = services.BuildServiceProvider(new ServiceProviderOptions { ValidateScopes = true, ValidateOnBuild = true });
        await using var scope = provider.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ISender>().Send(new Pay(1));
        return scope.ServiceProvider.GetRequiredService<List<string>>();

        void Configure(MediatRServiceConfiguration configuration)
        {
            configuration.TypeEvaluator = _ => false;
            configuration.RegisterServicesFromAssemblyContaining<Pay>()
                .AddRequestPreProcessor<RecordingSteps>()
                .AddBehavior<RecordingSteps>()
                .AddRequestPostProcessor<RecordingSteps>();
            if (usesAddLocking)
                configuration.AddLocking();
        }
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest;

    private sealed class RecordingSteps(List<string> seen, ILockLeaseAccessor held)
        : IRequestPreProcessor<Pay>, IPipelineBehavior<Pay, Unit>, IRequestHandler<Pay>, IRequestPostProcessor<Pay, Unit>,
            IRequestExceptionHandler<Pay, Unit, LockConflictException>
    {
        public Task Process(Pay request, CancellationToken cancellationToken) => RecordAsync("before");

        public async Task<Unit> Handle(Pay request, RequestHandlerDelegate<Unit> next, CancellationToken cancellationToken)
        {
            await RecordAsync("behavior");
            return await next(cancellationToken);
        }

        public Task Handle(Pay request, CancellationToken cancellationToken) => RecordAsync("handler");

        public Task Process(Pay request, Unit response, CancellationToken cancellationToken) => RecordAsync("after");

        public Task Handle(Pay request, LockConflictException exception, RequestExceptionHandlerState<Unit> state, CancellationToken cancellationToken)
        {
            state.SetHandled(Unit.Value);
            return RecordAsync("conflict");
        }

        private Task RecordAsync(string step)
        {
            seen.Add($"{step} {held.Lease?.Name}");
            return Task.CompletedTask;
        }
    }
}
