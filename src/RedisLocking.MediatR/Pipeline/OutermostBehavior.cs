using MediatR;
using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.Pipeline;

/// <summary>
/// Prevents a locked request from reaching its handler without the lock. It can add the locking behavior if the pipeline has none.
/// </summary>
/// <typeparam name="TRequest">The type of the request.</typeparam>
/// <typeparam name="TResponse">The type of the response.</typeparam>
/// <param name="scope">The sender's service provider.</param>
internal sealed class OutermostBehavior<TRequest, TResponse>(IServiceProvider scope) : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    private static readonly bool HasLock = typeof(TRequest).HasLock();
    private static readonly bool IsFenced = typeof(TRequest).IsFenced();

    public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        if (!HasLock)
            return next(cancellationToken);

        return SenderScope<TRequest>.IsNeeded(scope)
            ? SenderScope<TRequest>.CreateRequest(scope).RunAsync(() => HandleLockedAsync(request, next, cancellationToken))
            : HandleLockedAsync(request, next, cancellationToken);
    }

    private Task<TResponse> HandleLockedAsync(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        var missingBehaviors = scope.GetRequiredService<MissingBehaviors>();
        var lockingBehavior = missingBehaviors.Find<IPipelineBehavior<TRequest, TResponse>, LockingBehavior<TRequest, TResponse>>(scope);
        return lockingBehavior is not null || IsFenced ? RunRemainingPipelineAsync(lockingBehavior, request, next, cancellationToken) : next(cancellationToken);
    }

    // LeaseTokenBehavior must run immediately before the handler. No registration can guarantee that position, because the application can add
    // behaviors later. The rest of the pipeline is therefore rebuilt with that behavior at the end.
    private async Task<TResponse> RunRemainingPipelineAsync(
        LockingBehavior<TRequest, TResponse>? lockingBehavior, TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        var rest = scope.GetServices<IPipelineBehavior<TRequest, TResponse>>()
            .SkipWhile(behavior => behavior is not OutermostBehavior<TRequest, TResponse>)
            .Skip(1)
            .ToList();
        if (rest.Count == 0)
        {
            var response = lockingBehavior is null ? next(cancellationToken) : lockingBehavior.Handle(request, next, cancellationToken);
            return await response.ConfigureAwait(false);
        }

        // Insert the lock after the exception processors, so that the application's exception handlers also receive locking exceptions.
        if (lockingBehavior is not null)
            rest.Insert(rest.TakeWhile(IsExceptionProcessor).Count(), lockingBehavior);
        rest.RemoveAll(behavior => behavior is LeaseTokenBehavior<TRequest, TResponse>);
        var lockingIndex = IsFenced ? rest.FindIndex(behavior => behavior is LockingBehavior<TRequest, TResponse>) : -1;
        if (lockingIndex >= 0)
            rest = [.. rest[..lockingIndex], .. FailureObserver<TRequest, TResponse>.InsertAfterEach(rest[lockingIndex..])];
        rest.Add(new LeaseTokenBehavior<TRequest, TResponse>());

        var mediator = new Mediator(new PipelineServiceProvider(scope, rest));
        if (request is IRequest<TResponse> withResponse)
            return await mediator.Send(withResponse, cancellationToken).ConfigureAwait(false);

        var result = await mediator.Send((object)request, cancellationToken).ConfigureAwait(false);
        return (TResponse)result!;
    }

    private static bool IsExceptionProcessor(IPipelineBehavior<TRequest, TResponse> behavior) =>
        behavior is RequestExceptionProcessorBehavior<TRequest, TResponse> or RequestExceptionActionProcessorBehavior<TRequest, TResponse>;

    private sealed class PipelineServiceProvider(IServiceProvider scope, IEnumerable<IPipelineBehavior<TRequest, TResponse>> behaviors) : IServiceProvider
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(IEnumerable<IPipelineBehavior<TRequest, TResponse>>) ? behaviors : scope.GetService(serviceType);
    }
}
