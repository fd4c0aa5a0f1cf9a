namespace RedisLocking.Core.Locks.Flows;

/// <summary>A request of an async flow for a lock, and later its lease. The entries of a flow form a list, the latest first.</summary>
/// <remarks>
/// An async method cannot change the context of its caller. The entry is therefore added before the first await, and gets
/// its lease later. Each request adds a new entry, because tasks that the flow has started share the older ones, and must
/// not see each other's leases.
/// </remarks>
internal sealed class FlowEntry
{
    /// <summary>How many requests a flow remembers. Each request reads the whole list, and a flow may hold a million locks.</summary>
    private const int MaxEntries = 64;

    private static readonly AsyncLocal<FlowEntry?> Latest = new();

    private volatile ILockLease? _lease;
    private FlowEntry? _earlier;

    private FlowEntry(FlowEntry? earlier) => _earlier = earlier;

    /// <summary>Whether the current flow holds a lease that it has acquired.</summary>
    public static bool HasLeases => FirstHeld(Latest.Value) is not null;

    /// <summary>The leases of the current flow, the latest first. A lease of several locks is returned as its parts.</summary>
    public static IEnumerable<ILockLease> Leases()
    {
        for (var entry = FirstHeld(Latest.Value); entry is not null; entry = FirstHeld(entry._earlier))
        {
            foreach (var lease in entry._lease!.Parts is { Count: > 0 } parts ? parts : [entry._lease])
                yield return lease;
        }
    }

    /// <summary>Adds an entry to the current flow, and removes the entries that hold nothing.</summary>
    /// <param name="passedOn">A lock that the flow does not hold any more. The flow forgets its lease and all later ones.</param>
    public static FlowEntry Add(DistributedLock? passedOn = null)
    {
        var earlier = FirstHeld(Latest.Value);
        var count = 0;
        for (var entry = earlier; entry is not null; entry = entry._earlier)
        {
            // Other flows may read or shorten the list at the same time. That is safe, because an ended lease stays ended.
            entry._earlier = FirstHeld(entry._earlier);
            count++;
            if (passedOn is not null && Holds(entry._lease, passedOn))
                (earlier, count) = (entry._earlier, 0);
        }

        // A full list loses its latest entry. Removing an older one would take it from the flows that share it.
        return Latest.Value = new FlowEntry(count < MaxEntries ? earlier : earlier!._earlier);
    }

    /// <summary>Records the result of the request.</summary>
    public void Complete(ILockLease? lease) => _lease = lease;

    /// <summary>Records the result of the request before its caller gets it.</summary>
    public async ValueTask<TLease> CompleteAsync<TLease>(ValueTask<TLease> request)
        where TLease : ILockLease?
    {
        var lease = await request.ConfigureAwait(false);
        Complete(lease);
        return lease;
    }

    private static FlowEntry? FirstHeld(FlowEntry? entry)
    {
        while (entry is not null && !Holds(entry._lease, wanted: null))
            entry = entry._earlier;
        return entry;
    }

    // Whether the lease or one of its parts holds the wanted lock. Null stands for any lock.
    private static bool Holds(ILockLease? lease, DistributedLock? wanted)
    {
        if (lease is LockLease single)
            return single.IsHeld && (wanted is null || wanted.IsLockOf(single));

        var parts = lease?.Parts;
        for (var index = 0; index < parts?.Count; index++)
        {
            if (Holds(parts[index], wanted))
                return true;
        }

        return false;
    }
}
