using MediatR;
using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.Pipeline;

/// <summary>Lets no locked request reach its handler without the lock. If it supplies the lock, it runs before all other behaviors.</summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The response.</typeparam>
/// <param name="scope">The services of the sender.</param>
internal sealed class OutermostBehavior<TRequest, TResponse>(IServiceProvider scope) : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    private static readonly bool HasLock = typeof(TRequest).HasLock();
    private static readonly bool IsFenced = typeof(TRequest).IsFenced();

    public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        !HasLock ? next(cancellationToken)
        : SenderScope<TRequest>.IsNeeded(scope) ? SenderScope<TRequest>.In(scope).RunAsync(() => HandleLockedAsync(request, next, cancellationToken))
        : HandleLockedAsync(request, next, cancellationToken);

    private Task<TResponse> HandleLockedAsync(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        scope.GetRequiredService<MissingBehaviors>().Find<IPipelineBehavior<TRequest, TResponse>, LockingBehavior<TRequest, TResponse>>(scope) is var supplied && (supplied is not null || IsFenced)
            ? RunRestAsync(supplied, request, next, cancellationToken)
            : next(cancellationToken);

    // The handler needs LeaseTokenBehavior directly before it. No registration can promise that place, because the application may
    // add behaviors later. So the rest of the pipeline is put together again, with that behavior at its end.
    private async Task<TResponse> RunRestAsync(LockingBehavior<TRequest, TResponse>? supplied, TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        var rest = scope.GetServices<IPipelineBehavior<TRequest, TResponse>>().SkipWhile(behavior => behavior is not OutermostBehavior<TRequest, TResponse>).Skip(1).ToList();
        if (rest.Count == 0)
            return await (supplied?.Handle(request, next, cancellationToken) ?? next(cancellationToken)).ConfigureAwait(false);

        // The application's exception handlers also get the exceptions of the lock.
        if (supplied is not null)
            rest.Insert(rest.TakeWhile(behavior => behavior is RequestExceptionProcessorBehavior<TRequest, TResponse> or RequestExceptionActionProcessorBehavior<TRequest, TResponse>).Count(), supplied);
        rest.RemoveAll(behavior => behavior is LeaseTokenBehavior<TRequest, TResponse>);
        if (IsFenced && rest.FindIndex(behavior => behavior is LockingBehavior<TRequest, TResponse>) is >= 0 and var locking)
            rest = [.. rest[..locking], .. FailureWatch<TRequest, TResponse>.After(rest[locking..])];
        rest.Add(new LeaseTokenBehavior<TRequest, TResponse>());
        var mediator = new Mediator(new WithBehaviors(scope, rest));
        return request is IRequest<TResponse> withResponse
            ? await mediator.Send(withResponse, cancellationToken).ConfigureAwait(false)
            : (TResponse)(await mediator.Send((object)request, cancellationToken).ConfigureAwait(false))!;
    }

    private sealed class WithBehaviors(IServiceProvider scope, IEnumerable<IPipelineBehavior<TRequest, TResponse>> behaviors) : IServiceProvider
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(IEnumerable<IPipelineBehavior<TRequest, TResponse>>) ? behaviors : scope.GetService(serviceType);
    }
}
