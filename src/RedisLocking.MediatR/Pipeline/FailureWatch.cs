using System.Runtime.CompilerServices;
using MediatR;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.Pipeline;

/// <summary>
/// Stands between the behaviors under the lock of a fenced request. Once the handler has begun, an exception prevents the commit, even
/// if a behavior further out turns it into a result. An earlier one, such as that of a validator, leaves no half of the work.
/// </summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The response.</typeparam>
internal sealed class FailureWatch<TRequest, TResponse>(StrongBox<bool> hasHandlerBegun, bool isLast) : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    /// <summary>The behaviors for one request, each followed by a watch.</summary>
    public static List<IPipelineBehavior<TRequest, TResponse>> After(List<IPipelineBehavior<TRequest, TResponse>> behaviors)
    {
        var hasHandlerBegun = new StrongBox<bool>();
        return [.. behaviors.SelectMany((behavior, index) => new[] { behavior, new FailureWatch<TRequest, TResponse>(hasHandlerBegun, index == behaviors.Count - 1) })];
    }

    public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        hasHandlerBegun.Value |= isLast;
        try
        {
            return await next(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (hasHandlerBegun.Value)
        {
            RunningRequest.TransactionOfFlow?.Fail(failure);
            throw;
        }
    }
}
