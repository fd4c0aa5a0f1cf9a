using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>Reads the properties of a lease from its ID.</summary>
internal static class LeaseKind
{
    public static bool IsDetached(string leaseId) =>
        leaseId.StartsWith(LeaseIdText.DetachedPrefix, StringComparison.Ordinal) && !LeaseIdText.IsReleased(leaseId);

    /// <summary>Returns the value of the metric tag for the lock type.</summary>
    public static string GetTagValue(string leaseId) => KindSuffix.GetLockType(leaseId) switch
    {
        LockType.Semaphore => LockKinds.Semaphore,
        LockType.ReadWrite => KindSuffix.GetMode(leaseId) == LockMode.Read ? LockKinds.Read : LockKinds.Write,
        LockType.Election => LockKinds.Election,
        _ => LockKinds.Mutex,
    };
}
