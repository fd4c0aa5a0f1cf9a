using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using RedisLocking.Leases;

namespace RedisLocking;

/// <summary>
/// The <see cref="ILockLeaseAccessor"/> that adapters fill. The leases belong to the async flow and not to an instance,
/// so adapters need no common registration: every instance sees the lease that an adapter acquired.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockLeaseAccessor : ILockLeaseAccessor
{
    private static readonly AsyncLocal<HeldLease?> Held = new();

    /// <inheritdoc/>
    public ILockLease? Lease => Innermost()?.Lease;

    /// <inheritdoc/>
    public ILockLease? Find(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        for (var held = Innermost(); held is not null; held = held.Around)
        {
            if (held.Find(name) is { } lease)
                return lease;
        }

        return null;
    }

    /// <summary>All leases of the flow, the innermost first. A lease that stands for several locks is returned as its parts.</summary>
    [SuppressMessage("Performance", "CA1822", Justification = "Callers need not know that all instances share the flow's leases.")]
    public IEnumerable<ILockLease> Leases
    {
        get
        {
            for (var held = Innermost(); held is not null; held = held.Around)
            {
                foreach (var lease in held.Leases)
                    yield return lease;
            }
        }
    }

    /// <summary>Runs the current flow under a lease until the result is disposed. Disposing the result does not release the lease.</summary>
    /// <param name="lease">The lease that <see cref="Lease"/> returns in the meantime.</param>
    /// <param name="parts">The leases of the single locks, if the lease stands for several. Empty for one lock.</param>
    /// <remarks>
    /// Call it in the <c>async</c> method that calls the handler. If the handler starts work and does not await it, that
    /// work no longer sees the lease after the handler has ended.
    /// </remarks>
    public IDisposable Enter(ILockLease lease, params IReadOnlyList<ILockLease> parts)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(parts);
        return Follow(() => (lease, parts));
    }

    /// <summary>Same as <see cref="Enter"/>, for a flow that may get its lease, or further ones, later.</summary>
    /// <param name="current">Returns the arguments of <see cref="Enter"/> as they are now. The lease is null while there is none.</param>
    [SuppressMessage("Performance", "CA1822", Justification = "Callers need not know that all instances share the flow's leases.")]
    public IDisposable Follow(Func<(ILockLease? Lease, IReadOnlyList<ILockLease> Parts)> current)
    {
        ArgumentNullException.ThrowIfNull(current);
        return Held.Value = new HeldLease(current, Innermost());
    }

    // A flow can continue after its lease has ended. Skip the ended leases and use the one around them.
    private static HeldLease? Innermost()
    {
        var held = Held.Value;
        while (held is { Lease: null })
            held = held.Around;
        return held;
    }

    internal static void Leave(HeldLease ended)
    {
        if (Held.Value == ended)
            Held.Value = ended.Around;
    }
}
