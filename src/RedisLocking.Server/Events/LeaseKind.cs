using RedisLocking.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;

namespace RedisLocking.Server.Events;

/// <summary>What the id of a lease says about it.</summary>
internal static class LeaseKind
{
    public static bool IsDetached(string leaseId) => leaseId.StartsWith(LeaseIdText.Detached, StringComparison.Ordinal) && !IsReleased(leaseId);

    /// <summary>Whether the id only keeps the lock for the rest of a MinHold (<see cref="LeaseIdText.Released"/>). An owner has an earlier part of the id.</summary>
    public static bool IsReleased(string leaseId)
    {
        var start = leaseId.AsSpan(0, Math.Max(0, leaseId.LastIndexOf('/')));
        return start[(start.LastIndexOf('/') + 1)..].StartsWith("released-", StringComparison.Ordinal);
    }

    /// <summary>The value of the tag for the kind of lock.</summary>
    public static string Of(string leaseId) => KindSuffix.TypeOf(leaseId) switch
    {
        LockType.Semaphore => LockKinds.Semaphore,
        LockType.ReadWrite => KindSuffix.ModeOf(leaseId) == LockMode.Read ? LockKinds.Read : LockKinds.Write,
        LockType.Election => LockKinds.Election,
        _ => LockKinds.Mutex,
    };
}
