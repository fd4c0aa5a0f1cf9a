using System.Security.Claims;
using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;

namespace RedisLocking.Server.Values;

/// <summary>
/// Checks whether an API key with prefixes can access a value. For a value in a group, the group name is checked instead of the key, because changing a
/// member changes the group.
/// </summary>
internal static class ValueAccess
{
    public static bool MayUseValue(this ClaimsPrincipal caller, string key) => caller.MayUse(EntryNames.GroupOf(key) ?? key);

    /// <summary>Returns whether the caller can access all values, groups and sequences of the transaction.</summary>
    public static bool MayExecute(this ClaimsPrincipal caller, TransactionRequest transaction) =>
        transaction.Comparisons.All(caller.MayCompare)
        && transaction.Then.Concat(transaction.Else).All(caller.MayExecute);

    private static bool MayCompare(this ClaimsPrincipal caller, Comparison comparison) =>
        comparison.Target is ComparisonTarget.GroupVersion or ComparisonTarget.NextNumber
            ? caller.MayUse(comparison.Key)
            : caller.MayUseValue(comparison.Key);

    private static bool MayExecute(this ClaimsPrincipal caller, Operation operation) => operation.Kind switch
    {
        OperationKind.GetGroup or OperationKind.Next => caller.MayUse(operation.Key),
        OperationKind.Transaction => caller.MayExecute(operation.Transaction!),
        _ => caller.MayUseValue(operation.Key),
    };
}
