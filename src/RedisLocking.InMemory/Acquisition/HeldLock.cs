using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

/// <summary>Represents a lock with its holders and its queue. Guarded by the table's gate.</summary>
internal sealed class HeldLock(InMemoryLockKind kind)
{
    public InMemoryLockKind Kind => kind;

    /// <summary>Gets or sets the number of permits of a semaphore, as last requested.</summary>
    public int Permits { get; set; }

    /// <summary>Gets or sets the value that the leader of an election has proclaimed, or null if there is none yet.</summary>
    public Proclamation? Leader { get; set; }

    /// <summary>Gets the holders in acquisition order.</summary>
    public LinkedList<IHolder> Holders { get; } = [];

    public LinkedList<LockWaiter> Waiters { get; } = [];

    /// <summary>Gets the reader that waits to upgrade, or null if there is none. It's always first in the queue.</summary>
    public LockWaiter? Upgrader => Waiters.First?.Value is { LeaseToUpgrade: not null } first ? first : null;

    /// <summary>Gets the holder whose remaining TTL determines the suggested retry delay after a conflict.</summary>
    public IHolder OldestHolder => Holders.First!.Value;

    private bool HasWriter => Holders.First?.Value.Mode == LockMode.Write;

    /// <summary>Returns the lease ID suffix that identifies the lock type and mode of a detached lease.</summary>
    public string GetLeaseIdSuffix(LockMode mode) => (kind, mode) switch
    {
        (InMemoryLockKind.Semaphore, _) => KindSuffix.ForSemaphore(Permits),
        (InMemoryLockKind.Election, _) => KindSuffix.Election,
        (_, LockMode.Read) => KindSuffix.Reader,
        (_, LockMode.Write) => KindSuffix.Writer,
        _ => KindSuffix.Mutex,
    };

    /// <summary>Removes the reader's pending upgrade from the queue and returns it, or returns null if there is none.</summary>
    public LockWaiter? RemoveUpgrader_NeedsGate(IHolder reader)
    {
        if (Upgrader is not { } upgrader || upgrader.LeaseToUpgrade != reader)
            return null;

        var removed = upgrader.TryLeave_NeedsGate();
        return removed ? upgrader : null;
    }

    /// <summary>Determines whether the current holders allow the request to acquire the lock. The queue isn't considered.</summary>
    public bool HasRoomFor(LockRequest request) => request switch
    {
        { Kind: InMemoryLockKind.Semaphore } => Holders.Count < Permits,
        { Mode: LockMode.Read } => !HasWriter,
        _ => Holders.Count == 0,
    };
}
