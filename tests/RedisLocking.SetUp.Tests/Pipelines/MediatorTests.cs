using Mediator;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.SetUp.Tests.Pipelines;

[Tier.System]
public sealed class MediatorTests
{
    [Fact]
    public async Task Mediator_request_runs_under_its_lock_and_throws_on_a_conflict()
    {
        var services = new ServiceCollection().AddInMemoryLocking();
        #region pipelines-mediator-add
        services.AddMediator().AddSingleton(typeof(IPipelineBehavior<,>), typeof(LockBehavior<,>));
        #endregion
        await using var provider = services.BuildServiceProvider();
        var mediator = provider.GetRequiredService<IMediator>();

        await using var other = await provider.GetRequiredService<ILockProvider>().Mutex("order:2").AcquireAsync(TimeSpan.Zero);

        (await mediator.Send(new Ship(1))).ShouldBe("order:1");
        await Should.ThrowAsync<LockConflictException>(async () => await mediator.Send(new Ship(2)));
    }

    #region pipelines-mediator
    public sealed class LockBehavior<TMessage, TResponse>(IMessageLocks locks) : IPipelineBehavior<TMessage, TResponse> where TMessage : IMessage
    {
        public ValueTask<TResponse> Handle(TMessage message, MessageHandlerDelegate<TMessage, TResponse> next, CancellationToken cancellationToken) =>
            new(locks.RunAsync(message, ct => next(message, ct).AsTask(), cancellationToken));
    }
    #endregion

    [Locked("order:{Id}")]
    public sealed record Ship(int Id) : IRequest<string>;

    public sealed class ShipHandler(ILockLeaseAccessor held) : IRequestHandler<Ship, string>
    {
        public ValueTask<string> Handle(Ship request, CancellationToken cancellationToken) => new($"{held.Lease?.Name}");
    }
}
