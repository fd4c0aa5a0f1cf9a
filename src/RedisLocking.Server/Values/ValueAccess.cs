using System.Security.Claims;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;

namespace RedisLocking.Server.Values;

/// <summary>
/// Checks whether a caller can access a value if the caller's API key is restricted to certain name prefixes. For a value that is a member of a
/// group, the group's name is checked instead of the value's key, because changing a member also changes the group.
/// </summary>
internal static class ValueAccess
{
    public static bool CanAccessValue(this ClaimsPrincipal caller, string key) => caller.CanAccess(EntryNames.FindGroup(key) ?? key);

    /// <summary>Determines whether the caller can access all values, groups and sequences of the transaction.</summary>
    public static bool CanExecute(this ClaimsPrincipal caller, TransactionRequest transaction) =>
        transaction.Comparisons.All(caller.CanCompare)
        && transaction.Then.Concat(transaction.Else).All(caller.CanExecute);

    private static bool CanCompare(this ClaimsPrincipal caller, Comparison comparison) =>
        comparison.Target is ComparisonTarget.GroupVersion or ComparisonTarget.NextNumber
            ? caller.CanAccess(comparison.Key)
            : caller.CanAccessValue(comparison.Key);

    private static bool CanExecute(this ClaimsPrincipal caller, Operation operation) => operation.Kind switch
    {
        OperationKind.GetGroup or OperationKind.Next => caller.CanAccess(operation.Key),
        OperationKind.Transaction => caller.CanExecute(operation.Transaction!),
        _ => caller.CanAccessValue(operation.Key),
    };
}
