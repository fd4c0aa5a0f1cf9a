using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests that losing the lease cancels the handler's cancellation token, regardless of which token earlier behaviors pass on.</summary>
[Tier.Unit]
public sealed class HandlerTokenTests
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(typeof(TokenDroppingBehavior<,>))]
    [InlineData(typeof(TokenReplacingBehavior<,>))]
    public async Task Handler_is_canceled_on_lease_loss_even_if_a_behavior_replaces_the_cancellation_token(Type behavior)
    {
        await using var app = CreateApp(behavior);
        app.Handle<Pay, string>(async (_, ct) =>
        {
            app.Time.Advance(MaxHold); // The lease is lost when MaxHold elapses.
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
            return "paid";
        });

        (await Should.ThrowAsync<LockLostException>(app.Sender.Send(new Pay(1)).WithTestTimeout())).Name.ShouldBe("order:1");
    }

    [Theory]
    [InlineData(typeof(TokenDroppingBehavior<,>))]
    [InlineData(typeof(TokenReplacingBehavior<,>))]
    public async Task Sender_can_cancel_the_handler_even_if_a_behavior_replaces_the_cancellation_token(Type behavior)
    {
        await using var app = CreateApp(behavior);
        using var sender = new CancellationTokenSource();
        app.Handle<Pay, string>(async (_, ct) =>
        {
            await sender.CancelAsync();
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
            return "paid";
        });

        await Should.ThrowAsync<OperationCanceledException>(app.Sender.Send(new Pay(1), sender.Token).WithTestTimeout());
    }

    [Fact]
    public async Task Unlocked_nested_request_is_not_canceled_by_the_loss_of_the_outer_lease()
    {
        await using var app = CreateApp(typeof(TokenDroppingBehavior<,>));
        app.Handle<Undo, bool>((_, ct) => Task.FromResult(ct.IsCancellationRequested));
        app.Handle<Pay, string>(async (_, ct) =>
        {
            app.Time.Advance(MaxHold); // The lease is lost when MaxHold elapses.
            await Should.ThrowAsync<OperationCanceledException>(Task.Delay(Timeout.InfiniteTimeSpan, ct));
            var wasCanceled = await app.Sender.Send(new Undo(), CancellationToken.None);
            return wasCanceled ? "canceled" : "undone";
        });

        (await app.Sender.Send(new Pay(1)).WithTestTimeout()).ShouldBe("undone");
    }

    private static TestApp CreateApp(Type behavior)
    {
        var app = new TestApp(configuration => configuration.AddOpenBehavior(behavior));
        app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { MaxHold = MaxHold });
        return app;
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<string>;

    private sealed record Undo : IRequest<bool>;

    private sealed class TokenDroppingBehavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) => next();
    }

    private sealed class TokenReplacingBehavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            using var own = new CancellationTokenSource();
            return await next(own.Token);
        }
    }
}
