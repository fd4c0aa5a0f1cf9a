using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Elections;
using RedisLocking.Leases;

namespace RedisLocking.Contention;

/// <summary>A lock with its holders and its queue. Guarded by the table's gate.</summary>
internal sealed class HeldLock(LockKind kind)
{
    public LockKind Kind => kind;

    /// <summary>The number of permits of a semaphore, as last requested.</summary>
    public int Permits { get; set; }

    /// <summary>The value that the leader of an election has proclaimed. Null if there is none yet.</summary>
    public Proclamation? Leader { get; set; }

    /// <summary>In the order of their grants.</summary>
    public LinkedList<IHolder> Holders { get; } = [];

    public LinkedList<LockWaiter> Waiters { get; } = [];

    /// <summary>The reader that waits to become the writer. It is always first in the queue. Null if there is none.</summary>
    public LockWaiter? Upgrader => Waiters.First?.Value is { Upgrades: not null } first ? first : null;

    /// <summary>The holder whose remaining TTL becomes the hint of a conflict.</summary>
    public IHolder OldestHolder => Holders.First!.Value;

    private bool IsWritten => Holders.First?.Value.Mode == LockMode.Write;

    /// <summary>The end of the id of a detached lease, which marks the kind and mode.</summary>
    public string Suffix(LockMode mode) => (kind, mode) switch
    {
        (LockKind.Semaphore, _) => KindSuffix.Semaphore(Permits),
        (LockKind.Election, _) => KindSuffix.Election,
        (_, LockMode.Read) => KindSuffix.Reader,
        (_, LockMode.Write) => KindSuffix.Writer,
        _ => KindSuffix.Mutex,
    };

    /// <summary>If this reader waits to become the writer, removes it from the queue and returns it. Otherwise returns null.</summary>
    public LockWaiter? RemoveUpgrader(IHolder reader) => Upgrader is { } waiting && waiting.Upgrades == reader && waiting.TryLeave_NeedsGate() ? waiting : null;

    /// <summary>Whether a new holder fits, regardless of the queue.</summary>
    public bool HasRoomFor(LockRequest request) => request switch
    {
        { Kind: LockKind.Semaphore } => Holders.Count < Permits,
        { Mode: LockMode.Read } => !IsWritten,
        _ => Holders.Count == 0,
    };
}
