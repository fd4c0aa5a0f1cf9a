using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.Pipeline;

/// <summary>Passes the services of the sender from the outermost behavior to the one that locks, which is a singleton.</summary>
/// <typeparam name="TRequest">The request.</typeparam>
internal static class SenderScope<TRequest>
{
    private static readonly bool IsFenced = typeof(TRequest).IsFenced();
    private static readonly AsyncLocal<IServiceProvider?> Services = new();

    /// <summary>Null if the request has no outermost behavior.</summary>
    public static IServiceProvider? Current
    {
        get => Services.Value;
        set => Services.Value = value;
    }

    /// <summary>Whether the request begins a transaction, or may belong to one.</summary>
    public static bool IsNeeded(IServiceProvider scope) => IsFenced || TransactionFlow.Exists || ApplicationTransactions.Of(scope) is not null;
}
