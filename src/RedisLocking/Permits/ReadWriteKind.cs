using RedisLocking.Contention;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Permits;

/// <summary>Represents the read side or the write side of a reader-writer lock.</summary>
internal class ReadWriteKind(LockMode mode, string idSuffix, ReadWriteLocks locks, LockStore store, ContentionServices services)
    : PermitKind(mode == LockMode.Read ? LockKinds.Read : LockKinds.Write, idSuffix, store, services)
{
    private const int MaxReaderQueueEntries = 64;

    /// <summary>
    /// Returns the condition for a writer, or null for a reader. Pinning converts the lock to a sorted set, which it remains while it's held, and a
    /// writer's set has no other holders.
    /// </summary>
    public override Condition? GetPinCondition(LockKeys keys, string leaseId) =>
        mode == LockMode.Write ? Condition.SortedSetContains(keys.LockBytes, leaseId) : null;

    public override LockMode Mode => mode;

    public override bool AllowsMultipleHolders => mode == LockMode.Read;

    /// <summary>
    /// Gets the maximum number of queue entries. Readers share one turn, so they get a full batch, and readers of a free lock
    /// rarely wait for another reader's reply.
    /// </summary>
    public override int MaxQueueEntries => mode == LockMode.Read ? MaxReaderQueueEntries : 1;

    public override RedisLease CreateLease(LockEntry entry, FencingToken token, int pass) => new ReadWriteLease(mode, locks, entry, token, pass);
}
