using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.Pipeline;

/// <summary>Passes the services of the sender from the outermost behavior to the one that locks, which is a singleton.</summary>
/// <typeparam name="TRequest">The request.</typeparam>
internal static class SenderScope<TRequest>
{
    private static readonly bool IsAlwaysNeeded = typeof(TRequest).IsFenced() || typeof(TRequest).MayNeedCaller();

    /// <summary>Null if the request has no outermost behavior.</summary>
    public static IServiceProvider? Current => RunningRequest.Find(static request => request.MessageType == typeof(TRequest))?.Scope;

    /// <summary>Whether the request reads its HTTP request, begins a transaction, or may belong to one.</summary>
    public static bool IsNeeded(IServiceProvider scope) =>
        IsAlwaysNeeded || RunningRequest.TransactionOfFlow is not null || ApplicationTransactions.Of(scope) is not null;

    /// <summary>The request that the rest of the pipeline runs in.</summary>
    public static RunningRequest In(IServiceProvider scope) => new(typeof(TRequest).Name) { MessageType = typeof(TRequest), Scope = scope };
}
