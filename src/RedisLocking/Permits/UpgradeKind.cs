using RedisLocking.Contention;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>The writer's lock that a reader upgrades to. The reader's lease continues until the upgrade is taken over, or if it never is.</summary>
internal sealed class UpgradeKind(string readerId, ReadWriteLocks locks, LockStore store, ContentionServices services)
    : ReadWriteKind(LockMode.Write, SuffixOf(readerId), locks, store, services)
{
    /// <summary>An upgrade goes before all waiters, because they wait for its reader.</summary>
    public override bool HasPermitQueue => false;

    public override bool IsLeftUnlessTaken => true;

    public override string ReaderId => readerId;

    public override string DetachedSuffix => KindSuffix.Writer;

    // Leaving with the upgrade's id restores the reader, which no longer has a holder either.
    public override void SweepReleased(LockKeys keys, string leaseId)
    {
        Sweep(keys, leaseId);
        Sweep(keys, readerId);
    }

    private static string SuffixOf(string readerId) => string.Concat(KindSuffix.Upgrade, readerId.AsSpan(readerId.LastIndexOf('/') + 1)[..^1]);
}
