using RedisLocking.Core.Requests.Messages;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.Pipeline;

/// <summary>Passes the sender's service provider from the outermost behavior to the locking behavior, which is a singleton.</summary>
/// <typeparam name="TRequest">The type of the request.</typeparam>
internal static class SenderScope<TRequest>
{
    private static readonly bool IsAlwaysNeeded = typeof(TRequest).IsFenced() || typeof(TRequest).MayNeedHttpRequest();

    /// <summary>Gets the sender's service provider, or null if no outermost behavior has captured it.</summary>
    public static IServiceProvider? Current => RunningRequest.Find(static request => request.MessageType == typeof(TRequest))?.Scope;

    /// <summary>
    /// Determines whether the sender's service provider must be captured. That is the case if the request might read values from the HTTP request,
    /// begins a transaction, or might run inside an existing transaction.
    /// </summary>
    public static bool IsNeeded(IServiceProvider scope) =>
        IsAlwaysNeeded || RunningRequest.CurrentTransaction is not null || ApplicationTransactions.From(scope) is not null;

    /// <summary>Creates the running request that carries the service provider through the rest of the pipeline.</summary>
    public static RunningRequest CreateRequest(IServiceProvider scope) => new(typeof(TRequest).Name) { MessageType = typeof(TRequest), Scope = scope };
}
