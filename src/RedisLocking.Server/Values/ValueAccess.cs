using System.Security.Claims;
using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;

namespace RedisLocking.Server.Values;

/// <summary>
/// Checks whether an API key with prefixes may use a value. For a value in a group, the name of the group counts and not the key of the
/// value, because a change of a member changes the group.
/// </summary>
internal static class ValueAccess
{
    public static bool MayUseValue(this ClaimsPrincipal caller, string key) => caller.MayUse(EntryNames.GroupOf(key) ?? key);

    /// <summary>Whether the caller may use all values, groups and sequences of the transaction.</summary>
    public static bool MayExecute(this ClaimsPrincipal caller, TransactionRequest transaction) =>
        transaction.Comparisons.All(one => one.Target is ComparisonTarget.GroupVersion or ComparisonTarget.NextNumber ? caller.MayUse(one.Key) : caller.MayUseValue(one.Key))
        && transaction.Then.Concat(transaction.Else).All(caller.MayExecute);

    private static bool MayExecute(this ClaimsPrincipal caller, Operation operation) => operation.Kind switch
    {
        OperationKind.GetGroup or OperationKind.Next => caller.MayUse(operation.Key),
        OperationKind.Transaction => caller.MayExecute(operation.Transaction!),
        _ => caller.MayUseValue(operation.Key),
    };
}
