using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using RedisLocking.Leases;

namespace RedisLocking;

/// <summary>
/// Provides the default implementation of <see cref="ILockLeaseAccessor"/>, and methods that framework integrations call to make a lease available
/// to a handler. Leases are stored in an async-local variable instead of in this object, so all instances return the same leases for an async
/// flow, and the integrations don't need to share a registered instance.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockLeaseAccessor : ILockLeaseAccessor
{
    private static readonly AsyncLocal<LeaseScope?> CurrentScope = new();

    /// <inheritdoc/>
    public ILockLease? Lease => FindInnermost()?.Lease;

    /// <inheritdoc/>
    public ILockLease? Find(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        for (var scope = FindInnermost(); scope is not null; scope = scope.Parent)
        {
            if (scope.Find(name) is { } lease)
                return lease;
        }

        return null;
    }

    /// <summary>
    /// Gets all leases of the current async flow, starting with the innermost. A lease that represents multiple locks is returned as its
    /// parts.
    /// </summary>
    [SuppressMessage("Performance", "CA1822", Justification = "Callers need not know that all instances share the flow's leases.")]
    public IEnumerable<ILockLease> Leases
    {
        get
        {
            for (var scope = FindInnermost(); scope is not null; scope = scope.Parent)
            {
                foreach (var lease in scope.Leases)
                    yield return lease;
            }
        }
    }

    /// <summary>Makes a lease available to the current async flow until the result is disposed. Disposing the result doesn't release the lease.</summary>
    /// <param name="lease">The lease that <see cref="Lease"/> returns until the result is disposed.</param>
    /// <param name="parts">The individual leases if the lease represents multiple locks; otherwise, an empty list.</param>
    /// <remarks>
    /// Call this method in the <c>async</c> method that invokes the handler. Work that the handler starts without awaiting it no longer
    /// sees the lease after the handler has completed.
    /// </remarks>
    public IDisposable Enter(ILockLease lease, params IReadOnlyList<ILockLease> parts)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(parts);
        return Follow(() => (lease, parts));
    }

    /// <summary>Creates a scope like <see cref="Enter"/> for an async flow that might acquire its lease, or additional leases, later.</summary>
    /// <param name="current">A delegate that returns the current lease and its parts. The lease is null while the flow has none.</param>
    [SuppressMessage("Performance", "CA1822", Justification = "Callers need not know that all instances share the flow's leases.")]
    public IDisposable Follow(Func<(ILockLease? Lease, IReadOnlyList<ILockLease> Parts)> current)
    {
        ArgumentNullException.ThrowIfNull(current);
        var scope = new LeaseScope(current, FindInnermost());
        CurrentScope.Value = scope;
        return scope;
    }

    // A scope has no lease if its flow hasn't acquired one yet, or if the scope was disposed while a child task is still running. In both
    // cases, the enclosing scope applies.
    private static LeaseScope? FindInnermost()
    {
        var scope = CurrentScope.Value;
        while (scope is { Lease: null })
            scope = scope.Parent;
        return scope;
    }

    internal static void Leave(LeaseScope scope)
    {
        if (CurrentScope.Value == scope)
            CurrentScope.Value = scope.Parent;
    }
}
