using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>What the id of a lease says about it.</summary>
internal static class LeaseKind
{
    public static bool IsDetached(string leaseId) => leaseId.StartsWith(LeaseIdText.Detached, StringComparison.Ordinal) && !LeaseIdText.IsReleased(leaseId);

    /// <summary>The value of the tag for the kind of lock.</summary>
    public static string Of(string leaseId) => KindSuffix.TypeOf(leaseId) switch
    {
        LockType.Semaphore => LockKinds.Semaphore,
        LockType.ReadWrite => KindSuffix.ModeOf(leaseId) == LockMode.Read ? LockKinds.Read : LockKinds.Write,
        LockType.Election => LockKinds.Election,
        _ => LockKinds.Mutex,
    };
}
