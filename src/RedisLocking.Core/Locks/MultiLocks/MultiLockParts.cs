namespace RedisLocking.Core.Locks.MultiLocks;

/// <summary>Validates the arguments of <see cref="ILockProvider.AllOf"/>.</summary>
internal static class MultiLockParts
{
    /// <summary>Returns the individual locks, replacing each combined lock with its parts.</summary>
    /// <param name="locks">The locks that the caller passed.</param>
    /// <param name="owner">An object that identifies the provider or session, such as its lock table.</param>
    /// <param name="belongsTo">A predicate that determines whether a lock belongs to the owner.</param>
    /// <exception cref="ArgumentException">
    /// There are no locks or too many, or a lock belongs to another provider or to a session. The message identifies it.
    /// </exception>
    public static TLock[] Flatten<TLock, TOwner>(IReadOnlyList<IDistributedLock> locks, TOwner owner, Func<TLock, TOwner, bool> belongsTo)
        where TLock : DistributedLock
    {
        ArgumentNullException.ThrowIfNull(locks);
        var specified = locks as IDistributedLock[] ?? [.. locks];
        var count = 0;
        foreach (var distributedLock in specified)
            count += distributedLock is MultiLock multiLock ? multiLock.Locks.Length : 1;
        if (count is 0 or > ILockProvider.MaxLocks)
            throw new ArgumentException($"AllOf takes 1 to 1,000 locks; {count} were passed.", nameof(locks));

        var parts = new TLock[count];
        var next = 0;
        foreach (var distributedLock in specified)
        {
            if (distributedLock is not MultiLock multiLock)
            {
                parts[next++] = ValidatePart(distributedLock, owner, belongsTo);
                continue;
            }

            foreach (var part in multiLock.Locks)
                parts[next++] = ValidatePart(part, owner, belongsTo);
        }

        return parts;
    }

    private static TLock ValidatePart<TLock, TOwner>(IDistributedLock distributedLock, TOwner owner, Func<TLock, TOwner, bool> belongsTo)
        where TLock : DistributedLock
    {
        return distributedLock switch
        {
            TLock part when belongsTo(part, owner) => part,
            null => throw new ArgumentException("AllOf takes 1 to 1,000 locks; one of the specified locks is null.", "locks"),
            _ => throw new ArgumentException(
                $"Lock '{distributedLock.Name}' belongs to another provider or session. AllOf takes only locks that were created by the same object.",
                "locks"),
        };
    }
}
