using MediatR;
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.Pipeline;

/// <summary>
/// Runs directly before the handler, and cancels its token when the lease is lost. Without it, a behavior in between that
/// calls <c>next()</c> without a token would give the handler the sender's token. It also sees the exception of a fenced handler
/// before a behavior can turn it into a result, which would commit half of the work.
/// </summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The response.</typeparam>
internal sealed class LeaseTokenBehavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    private static readonly bool HasLock = typeof(TRequest).HasLock();

    // A request of the same type that the handler sends has its own lease, or none.
    public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        HasLock && RunningRequest.Find(static one => one is RunningMessage && one.MessageType == typeof(TRequest)) is RunningMessage { Lease: not null } locked
            ? HandleAsync(next, locked, cancellationToken)
            : next(cancellationToken);

    private static async Task<TResponse> HandleAsync(RequestHandlerDelegate<TResponse> next, RunningMessage locked, CancellationToken cancellationToken)
    {
        using var either = cancellationToken == locked.Token ? null : CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, locked.Token);
        var token = either?.Token ?? cancellationToken;
        return await (locked.IsFenced && RunningRequest.TransactionOfFlow is { } open ? open.JoinAsync(() => next(token)) : next(token)).ConfigureAwait(false);
    }
}
