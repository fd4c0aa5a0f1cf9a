namespace RedisLocking.Core.Locks.Flows;

/// <summary>
/// Provides access to the leases that an async flow holds. These are the leases that it acquired (see <see cref="FlowEntry"/>) and the
/// scoped leases that it runs under, such as the lease of <c>RunAsync</c> or <c>[Locked]</c> (see <see cref="LockLeaseAccessor"/>).
/// </summary>
internal static class FlowLeases
{
    private static readonly LockLeaseAccessor Scopes = new();

    /// <summary>Gets a value indicating whether the current async flow holds a lease of any provider. This property doesn't allocate.</summary>
    public static bool HasLeases => FlowEntry.HasLeases || Scopes.Lease is not null;

    /// <summary>Returns the leases of the current async flow that belong to the provider with the specified rules.</summary>
    public static LockLease[] GetHeld(FlowRules rules)
    {
        if (!HasLeases)
            return [];

        var leases = FlowEntry.GetLeases()
            .Concat(Scopes.Leases)
            .OfType<LockLease>()
            .Where(lease => lease.Rules == rules && lease.IsHeld)
            .Distinct();
        return [.. leases];
    }

    /// <summary>Returns the leases that the async flow of a captured execution context holds from the provider with the specified rules.</summary>
    public static LockLease[] GetHeld(FlowRules rules, ExecutionContext flow)
    {
        LockLease[] leases = [];
        ExecutionContext.Run(flow, _ => leases = GetHeld(rules), state: null);
        return leases;
    }

    /// <summary>Returns the lease of an individual lock that the current flow runs under, or null if there is none.</summary>
    public static LockLease? FindScoped(DistributedLock wanted)
    {
        var hasScopeWithName = Scopes.Find(wanted.Name) is not null;
        return hasScopeWithName ? FindAmongScopes(wanted) : null;
    }

    /// <summary>Adds the lease to the current async flow until the calling <c>async</c> method returns.</summary>
    public static void AddToFlow(ILockLease lease) => Scopes.Enter(lease);

    /// <summary>Adds one or more leases to the current async flow until the calling <c>async</c> method returns.</summary>
    public static void AddToFlow(IReadOnlyList<ILockLease> leases) => Scopes.Enter(leases[0], leases);

    /// <summary>
    /// Supports a provider that wraps another provider. For each of the wrapper's leases that the current async flow holds, this method adds the inner
    /// lease to the flow, so that the wrapped provider can determine which locks a waiting caller holds.
    /// </summary>
    public static void AddInnerToFlow<TLease>(FlowRules rules, Func<TLease, ILockLease> inner)
        where TLease : LockLease
    {
        var leases = Array.ConvertAll(GetHeld(rules), lease => inner((TLease)lease));
        Array.Reverse(leases);
        if (leases.Length > 0)
            AddToFlow(leases);
    }

    // All scopes are searched, because the innermost lease with the lock's name might be a shared lease or belong to another provider.
    private static LockLease? FindAmongScopes(DistributedLock wanted) =>
        Scopes.Leases
            .SelectMany(HeldLeaseExtensions.Flatten)
            .OfType<LockLease>()
            .FirstOrDefault(wanted.IsLockOf);
}
