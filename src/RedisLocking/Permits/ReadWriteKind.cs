using RedisLocking.Contention;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Permits;

/// <summary>The reader's or writer's side of a reader-writer lock.</summary>
internal class ReadWriteKind(LockMode mode, string idSuffix, ReadWriteLocks locks, LockStore store, ContentionServices services)
    : PermitKind(mode == LockMode.Read ? LockKinds.Read : LockKinds.Write, idSuffix, store, services)
{
    /// <summary>Pinning turns a single holder into a set, which stays one while the lock is held. The set of a writer has no other holder.</summary>
    public override Condition? PinnedBy(LockKeys keys, string leaseId) => mode == LockMode.Write ? Condition.SortedSetContains(keys.LockBytes, leaseId) : null;

    public override LockMode Mode => mode;

    public override bool HasSeveralHolders => mode == LockMode.Read;

    /// <summary>Readers share one turn. They get a whole batch, so that those of a free lock seldom wait for the answer to another.</summary>
    public override int MostPlaces => mode == LockMode.Read ? 64 : 1;

    public override RedisLease NewLease(Hold hold, FencingToken token, int pass) => new ReadWriteLease(mode, locks, hold, token, pass);
}
