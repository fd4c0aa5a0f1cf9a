namespace RedisLocking.Core.Locks.Flows;

/// <summary>
/// Represents an async flow's request for a lock, and later its lease. The entries of a flow form a linked list, starting with the latest.
/// </summary>
/// <remarks>
/// An <em>async flow</em> is a chain of calls that share an execution context. An async method can't change the execution context of its caller, so the
/// entry is added before the first await and receives its lease later. Each request adds a new entry, because tasks that the flow has started share the
/// older entries and must not see each other's leases.
/// </remarks>
internal sealed class FlowEntry
{
    /// <summary>
    /// The maximum number of requests that are tracked for a flow. Each request traverses the whole list, and a flow can hold a million
    /// locks.
    /// </summary>
    private const int MaxEntries = 64;

    private static readonly AsyncLocal<FlowEntry?> Latest = new();

    private volatile ILockLease? _lease;
    private FlowEntry? _previous;

    private FlowEntry(FlowEntry? previous) => _previous = previous;

    /// <summary>Gets a value indicating whether the current flow holds a lease that it has acquired.</summary>
    public static bool HasLeases => FindFirstHeld(Latest.Value) is not null;

    /// <summary>Returns the leases of the current flow, the latest first. A lease of multiple locks is returned as its parts.</summary>
    public static IEnumerable<ILockLease> GetLeases()
    {
        for (var entry = FindFirstHeld(Latest.Value); entry is not null; entry = FindFirstHeld(entry._previous))
        {
            var individualLeases = entry._lease!.Parts is { Count: > 0 } parts ? parts : [entry._lease];
            foreach (var lease in individualLeases)
                yield return lease;
        }
    }

    /// <summary>Adds an entry to the current flow, and removes the entries that have no held lease.</summary>
    /// <param name="transferredLock">
    /// A lock whose lease the flow is assumed to have transferred to another task, or null. The new entry links to the entries before that lease. Later
    /// leases are therefore dropped too, because unlinking only that entry would also remove it from the other flows that share the list.
    /// </param>
    public static FlowEntry Add(DistributedLock? transferredLock = null)
    {
        var previous = FindFirstHeld(Latest.Value);
        var count = 0;
        for (var entry = previous; entry is not null; entry = entry._previous)
        {
            // Other flows can read or shorten the list concurrently. That's safe, because a lease that is no longer held never becomes held
            // again.
            entry._previous = FindFirstHeld(entry._previous);
            count++;
            if (transferredLock is not null && Holds(entry._lease, transferredLock))
            {
                // Keep only the entries that are older than this one, and restart the count.
                previous = entry._previous;
                count = 0;
            }
        }

        // If the list is full, drop its latest entry. Removing an older entry would also remove it from the flows that share it.
        if (count >= MaxEntries)
            previous = previous!._previous;

        var added = new FlowEntry(previous);
        Latest.Value = added;
        return added;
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

    private static FlowEntry? FindFirstHeld(FlowEntry? entry)
    {
        while (entry is not null && !Holds(entry._lease, wanted: null))
            entry = entry._previous;
        return entry;
    }

    // Determines whether the lease or one of its parts holds the specified lock. Null matches any lock.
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
