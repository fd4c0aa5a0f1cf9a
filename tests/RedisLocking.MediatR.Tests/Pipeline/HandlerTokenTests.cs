using MediatR;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests that losing the lease cancels the handler's cancellation token, regardless of which token earlier behaviors pass on.</summary>
[Tier.Unit]
public sealed class HandlerTokenTests
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(typeof(DropsTheToken<,>))]
    [InlineData(typeof(HasATokenOfItsOwn<,>))]
    public async Task The_handlers_token_is_cancelled_when_the_lease_is_lost(Type behavior)
    {
        await using var app = Create(behavior);
        app.Handle<Pay, string>(async (_, ct) =>
        {
            app.Time.Advance(MaxHold);
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
            return "paid";
        });

        (await Should.ThrowAsync<LockLostException>(app.Sender.Send(new Pay(1)).WaitAsync(TimeSpan.FromSeconds(30)))).Name.ShouldBe("order:1");
    }

    [Theory]
    [InlineData(typeof(DropsTheToken<,>))]
    [InlineData(typeof(HasATokenOfItsOwn<,>))]
    public async Task The_senders_token_still_cancels_the_handler(Type behavior)
    {
        await using var app = Create(behavior);
        using var sender = new CancellationTokenSource();
        app.Handle<Pay, string>(async (_, ct) =>
        {
            await sender.CancelAsync();
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
            return "paid";
        });

        await Should.ThrowAsync<OperationCanceledException>(app.Sender.Send(new Pay(1), sender.Token).WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task A_request_without_a_lock_that_the_handler_sends_keeps_the_token_that_it_was_sent_with()
    {
        await using var app = Create(typeof(DropsTheToken<,>));
        app.Handle<Undo, bool>((_, ct) => Task.FromResult(ct.IsCancellationRequested));
        app.Handle<Pay, string>(async (_, ct) =>
        {
            app.Time.Advance(MaxHold);
            await Should.ThrowAsync<OperationCanceledException>(Task.Delay(Timeout.InfiniteTimeSpan, ct));
            return await app.Sender.Send(new Undo(), CancellationToken.None) ? "cancelled" : "undone";
        });

        (await app.Sender.Send(new Pay(1)).WaitAsync(TimeSpan.FromSeconds(30))).ShouldBe("undone");
    }

    private static TestApp Create(Type behavior)
    {
        var app = new TestApp(configuration => configuration.AddOpenBehavior(behavior));
        app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { MaxHold = MaxHold });
        return app;
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<string>;

    private sealed record Undo : IRequest<bool>;

    private sealed class DropsTheToken<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) => next();
    }

    private sealed class HasATokenOfItsOwn<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            using var own = new CancellationTokenSource();
            return await next(own.Token);
        }
    }
}
