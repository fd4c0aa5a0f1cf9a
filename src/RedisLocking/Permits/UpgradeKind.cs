using RedisLocking.Acquisition;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>
/// Represents the write lock that a reader upgrades to. The read lease remains valid until the caller receives the write lease. A failed upgrade
/// doesn't release the read lease.
/// </summary>
internal sealed class UpgradeKind(string readerId, ReadWriteLocks locks, LockStore store, AcquisitionServices services)
    : ReadWriteKind(LockMode.Write, GetIdSuffix(readerId), locks, store, services)
{
    /// <summary>Gets false, because an upgrade must not queue behind other waiters, which are themselves waiting for its read lease.</summary>
    public override bool HasPermitQueue => false;

    public override bool LeavesIfUnused => true;

    public override string ReaderId => readerId;

    public override string DetachedSuffix => KindSuffix.Writer;

    // Deleting the upgrade's ID from Redis restores the reader's ID. That ID no longer has a holder either, so it must also be deleted.
    public override void RemoveReleasedIdWithRetries(LockKeys keys, string leaseId)
    {
        RemoveIdWithRetries(keys, leaseId);
        RemoveIdWithRetries(keys, readerId);
    }

    /// <summary>Returns the ID suffix that refers to the reader. For example, the suffix for the reader <c>…/12r</c> is <c>u12</c>.</summary>
    private static string GetIdSuffix(string readerId)
    {
        var lastSegment = readerId.AsSpan(readerId.LastIndexOf('/') + 1);
        var readerNumber = lastSegment[..^KindSuffix.Reader.Length];
        return string.Concat(KindSuffix.Upgrade, readerNumber);
    }
}
