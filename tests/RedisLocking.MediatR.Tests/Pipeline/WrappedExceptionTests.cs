using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests a pipeline with a behavior that wraps every exception in the application's exception type.</summary>
[Tier.Unit]
public sealed class WrappedExceptionTests
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_lease_throws_LockLostException_if_a_behavior_wraps_the_cancellation(bool usesAddLocking)
    {
        await using var app = new TestApp(AddWrapping, usesAddLocking);

        var lost = await Should.ThrowAsync<LockLostException>(SendAsync(app, new OperationCanceledException()));

        lost.InnerException.ShouldBeOfType<ShopException>();
    }

    [Fact]
    public async Task Wrapped_cancellation_is_unchanged_if_the_lease_is_still_held()
    {
        await using var app = new TestApp(AddWrapping);

        await Should.ThrowAsync<ShopException>(SendAsync(app, new OperationCanceledException(), losesLease: false));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Exception_that_the_handler_chose_is_unchanged_after_a_lost_lease(bool isCausedByCancellation)
    {
        await using var app = new TestApp(AddWrapping);
        var failure = new TimeoutException("The outcome of the payment is unknown.", isCausedByCancellation ? new OperationCanceledException() : null);

        var wrapper = await Should.ThrowAsync<ShopException>(SendAsync(app, failure));

        wrapper.InnerException.ShouldBeSameAs(failure);
    }

    [Fact]
    public async Task Conflict_that_a_behavior_wraps_is_not_unwrapped()
    {
        await using var app = new TestApp(pipeline => pipeline.AddOpenBehavior(typeof(WrappingBehavior<,>)).AddLocking());
        app.Handle<Pay, string>(_ => "paid");
        await using var held = await SeparateAsyncFlow.RunAsync(() => app.Locks.Mutex("order").TryAcquireAsync().AsTask());

        var wrapper = await Should.ThrowAsync<ShopException>(app.Sender.Send(new Pay()));

        wrapper.InnerException.ShouldBeOfType<LockConflictException>();
    }

    private static void AddWrapping(MediatRServiceConfiguration pipeline) => pipeline.AddOpenBehavior(typeof(WrappingBehavior<,>));

    private static Task<string> SendAsync(TestApp app, Exception failure, bool losesLease = true)
    {
        app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { MaxHold = MaxHold });
        app.Handle<Pay, string>(_ =>
        {
            if (losesLease)
                app.Time.Advance(MaxHold);
            throw failure;
        });
        return app.Sender.Send(new Pay());
    }

    [Locked("order")]
    private sealed record Pay : IRequest<string>;

    private sealed class ShopException(Exception cause) : Exception("The request failed.", cause);

    private sealed class WrappingBehavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            try
            {
                return await next(cancellationToken);
            }
            catch (Exception failure)
            {
                throw new ShopException(failure);
            }
        }
    }
}
