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
    private static readonly bool IsFenced = typeof(TRequest).IsFenced();
    private static readonly AsyncLocal<CancellationToken> Lease = new();

    /// <summary>Sets the token for the request that the current flow sends through the rest of its pipeline.</summary>
    public static void Use(CancellationToken lease) => Lease.Value = lease;

    public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        Lease.Value is { CanBeCanceled: true } lease ? HandleAsync(next, lease, cancellationToken) : next(cancellationToken);

    private static async Task<TResponse> HandleAsync(RequestHandlerDelegate<TResponse> next, CancellationToken lease, CancellationToken cancellationToken)
    {
        // A request of the same type that the handler sends has its own lease, or none.
        Lease.Value = default;
        using var either = cancellationToken == lease ? null : CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, lease);
        var token = either?.Token ?? lease;
        return await (IsFenced && TransactionFlow.Open is { } transaction ? JoinAsync(transaction, next, token) : next(token)).ConfigureAwait(false);
    }

    private static Task<TResponse> JoinAsync(OpenTransaction transaction, RequestHandlerDelegate<TResponse> next, CancellationToken token) => transaction.JoinAsync(() => next(token));
}
