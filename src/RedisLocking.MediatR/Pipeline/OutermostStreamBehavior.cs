using System.Runtime.CompilerServices;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.Pipeline;

/// <summary>Same as <see cref="OutermostBehavior{TRequest, TResponse}"/>, for requests with a stream of responses.</summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">An item of the stream.</typeparam>
/// <param name="scope">The services of the sender.</param>
internal sealed class OutermostStreamBehavior<TRequest, TResponse>(IServiceProvider scope) : IStreamPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    private static readonly bool HasLock = typeof(TRequest).HasLock();

    public IAsyncEnumerable<TResponse> Handle(TRequest request, StreamHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        !HasLock ? next()
        : SenderScope<TRequest>.IsNeeded(scope) ? HandleInScopeAsync(request, next, cancellationToken)
        : HandleLocked(request, next, cancellationToken);

    private async IAsyncEnumerable<TResponse> HandleInScopeAsync(TRequest request, StreamHandlerDelegate<TResponse> next, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var item in SenderScope<TRequest>.In(scope).StreamAsync(HandleLocked(request, next, cancellationToken), cancellationToken)
            .ConfigureAwait(false))
            yield return item;
    }

    private IAsyncEnumerable<TResponse> HandleLocked(TRequest request, StreamHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        scope.GetRequiredService<MissingBehaviors>().Find<IStreamPipelineBehavior<TRequest, TResponse>, LockingStreamBehavior<TRequest, TResponse>>(scope) is { } locking
            ? locking.Handle(request, next, cancellationToken)
            : next();
}
