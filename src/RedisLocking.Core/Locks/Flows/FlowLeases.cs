namespace RedisLocking.Core.Locks.Flows;

/// <summary>The leases that an async flow holds: those that it has acquired, and those that it runs under.</summary>
internal static class FlowLeases
{
    private static readonly LockLeaseAccessor Scopes = new();

    /// <summary>Whether the current flow holds a lease of any provider. Allocates nothing.</summary>
    public static bool Any => FlowEntry.HasLeases || Scopes.Lease is not null;

    /// <summary>The leases of the current flow that the provider with these rules has granted.</summary>
    public static LockLease[] Of(FlowRules rules) =>
        Any ? [.. FlowEntry.Leases().Concat(Scopes.Leases).OfType<LockLease>().Where(lease => lease.Rules == rules && lease.IsHeld).Distinct()] : [];

    /// <summary>Same, for a flow whose context was captured.</summary>
    public static LockLease[] Of(FlowRules rules, ExecutionContext flow)
    {
        LockLease[] leases = [];
        ExecutionContext.Run(flow, _ => leases = Of(rules), null);
        return leases;
    }

    /// <summary>The lease of this single lock that the current flow runs under. Null if there is none.</summary>
    public static LockLease? FindScoped(DistributedLock wanted) => Scopes.Find(wanted.Name) is null ? null : FindAmongScopes(wanted);

    /// <summary>Lets the flow hold the lease until the calling <c>async</c> method returns.</summary>
    public static void Lend(ILockLease lease) => Scopes.Enter(lease);

    /// <summary>
    /// For a provider that wraps another one: lends the flow the inner lease of each of its leases, so that the inner
    /// provider knows what a waiter holds.
    /// </summary>
    public static void LendInner<TLease>(FlowRules rules, Func<TLease, ILockLease> inner)
        where TLease : LockLease
    {
        foreach (var lease in Of(rules))
            Lend(inner((TLease)lease));
    }

    // The innermost lease of that name may be a shared one, or belong to another provider.
    private static LockLease? FindAmongScopes(DistributedLock wanted) =>
        Scopes.Leases.SelectMany(HeldLeaseExtensions.Singles).OfType<LockLease>().FirstOrDefault(wanted.IsLockOf);
}
