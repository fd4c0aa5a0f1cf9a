namespace RedisLocking.Waiting;

/// <summary>
/// Represents a doubly linked list of waiters in arrival order, from which any waiter can be removed in constant time. Guarded by its owner's gate.
/// </summary>
internal struct WaiterList
{
    private Waiter? _last;

    public Waiter? First { get; private set; }

    public int Count { get; private set; }

    public void Add(Waiter waiter)
    {
        waiter.Previous = _last;
        if (_last is null)
            First = waiter;
        else
            _last.Next = waiter;
        _last = waiter;
        waiter.IsQueued = true;
        Count++;
    }

    /// <summary>Removes a waiter. Returns false if other code has already removed it, in which case that code completes the wait.</summary>
    public bool Remove(Waiter waiter)
    {
        if (!waiter.IsQueued)
            return false;

        if (waiter.Previous is null)
            First = waiter.Next;
        else
            waiter.Previous.Next = waiter.Next;
        if (waiter.Next is null)
            _last = waiter.Previous;
        else
            waiter.Next.Previous = waiter.Previous;
        waiter.Previous = null;
        waiter.Next = null;
        waiter.IsQueued = false;
        Count--;
        return true;
    }

    public readonly bool Any(Func<Waiter, bool> predicate)
    {
        var waiter = First;
        while (waiter is not null && !predicate(waiter))
            waiter = waiter.Next;
        return waiter is not null;
    }

    /// <summary>Removes all matching waiters and returns them in order, or returns null if there are none.</summary>
    public List<Waiter>? RemoveAll(Func<Waiter, bool> predicate)
    {
        List<Waiter>? removed = null;
        for (var waiter = First; waiter is not null;)
        {
            var next = waiter.Next;
            if (predicate(waiter))
            {
                Remove(waiter);
                removed ??= [];
                removed.Add(waiter);
            }

            waiter = next;
        }

        return removed;
    }
}
