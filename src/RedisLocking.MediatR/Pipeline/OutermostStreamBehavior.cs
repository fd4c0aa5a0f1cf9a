using System.Runtime.CompilerServices;
using MediatR;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Pipeline;

/// <summary>The equivalent of <see cref="OutermostBehavior{TRequest, TResponse}"/> for stream requests.</summary>
/// <typeparam name="TRequest">The type of the request.</typeparam>
/// <typeparam name="TResponse">The type of the items in the stream.</typeparam>
/// <param name="scope">The sender's service provider.</param>
internal sealed class OutermostStreamBehavior<TRequest, TResponse>(IServiceProvider scope) : IStreamPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    public IAsyncEnumerable<TResponse> Handle(TRequest request, StreamHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        if (!SentRequest<TRequest>.HasLock(request))
            return next();

        return SenderScope<TRequest>.IsNeeded(scope) ? HandleInScopeAsync(request, next, cancellationToken) : HandleLocked(request, next, cancellationToken);
    }

    private async IAsyncEnumerable<TResponse> HandleInScopeAsync(
        TRequest request, StreamHandlerDelegate<TResponse> next, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var runningRequest = SenderScope<TRequest>.CreateRequest(scope);
        var items = HandleLocked(request, next, cancellationToken);
        await foreach (var item in runningRequest.StreamAsync(items, cancellationToken).ConfigureAwait(false))
            yield return item;
    }

    private IAsyncEnumerable<TResponse> HandleLocked(TRequest request, StreamHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        var missingBehaviors = scope.GetRequiredService<MissingBehaviors>();
        var lockingBehavior = missingBehaviors.GetOrCreate<IStreamPipelineBehavior<TRequest, TResponse>, LockingStreamBehavior<TRequest, TResponse>>(scope);

        // Null means that an inner behavior or the application acquires the lock.
        return lockingBehavior is null ? next() : lockingBehavior.Handle(request, next, cancellationToken);
    }
}
