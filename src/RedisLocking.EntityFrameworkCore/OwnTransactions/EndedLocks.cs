using System.Runtime.CompilerServices;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// The leases of a scope that have ended before their changes were committed. If the scope takes such a lock again, for example in a retry,
/// its own new lease must not refuse those changes.
/// </summary>
internal static class EndedLocks
{
    private static readonly ConditionalWeakTable<ApplicationTransactions, Dictionary<LockName, List<HeldLock>>> OfScope = [];

    public static void Add(HeldLock ended)
    {
        if (ended.Request.Transactions is not { } scope)
            return;

        var byName = OfScope.GetOrCreateValue(scope);
        lock (byName)
            byName[ended.Claim.Name] = [.. byName.GetValueOrDefault(ended.Claim.Name, []).Where(other => !other.HasSuccessor && other != ended), ended];
    }

    public static IEnumerable<HeldLock> Before(HeldLock held)
    {
        if (held.Request.Transactions is not { } scope || !OfScope.TryGetValue(scope, out var byName))
            return [];

        lock (byName)
            return byName.GetValueOrDefault(held.Claim.Name, []).Where(ended => ended.Claim.Token < held.Claim.Token);
    }
}
