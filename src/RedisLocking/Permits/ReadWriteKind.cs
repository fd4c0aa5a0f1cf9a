using RedisLocking.Acquisition;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Permits;

/// <summary>Represents the read side or the write side of a reader-writer lock.</summary>
internal class ReadWriteKind(LockMode mode, string idSuffix, ReadWriteLocks locks, LockStore store, AcquisitionServices services)
    : PermitKind(mode == LockMode.Read ? LockKinds.Read : LockKinds.Write, idSuffix, store, services)
{
    private const int MaxReaderQueueEntries = 64;

    /// <summary>
    /// Returns a transaction condition that is true while the writer holds the lock, or null for a reader. Pinning converts the lock's key to a
    /// sorted set of holders, and the key remains a sorted set while the lock is held. If the set contains a writer, it contains no other holder.
    /// </summary>
    public override Condition? GetPinCondition(LockKeys keys, string leaseId) =>
        mode == LockMode.Write ? Condition.SortedSetContains(keys.LockBytes, leaseId) : null;

    public override LockMode Mode => mode;

    public override bool AllowsMultipleHolders => mode == LockMode.Read;

    /// <summary>
    /// Gets the maximum number of waiters in this process that have a queue entry in Redis. Readers can hold the lock together, so the limit for them
    /// is the size of a full batch. As a result, a reader of a free lock rarely has to wait for the reply to another reader's request.
    /// </summary>
    public override int MaxQueueEntries => mode == LockMode.Read ? MaxReaderQueueEntries : 1;

    public override RedisLease CreateLease(LockEntry entry, FencingToken token, int pass) => new ReadWriteLease(mode, locks, entry, token, pass);
}
