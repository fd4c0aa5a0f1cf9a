using System.Runtime.InteropServices;

namespace RedisLocking.Acquisition;

/// <summary>Represents a request for a lock: its kind, the mode, and the number of permits of a semaphore.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LockRequest(InMemoryLockKind Kind, LockMode Mode, int Permits = 1)
{
    public static readonly LockRequest Mutex = new(InMemoryLockKind.Mutex, LockMode.Exclusive);
    public static readonly LockRequest Read = new(InMemoryLockKind.ReadWrite, LockMode.Read);
    public static readonly LockRequest Write = new(InMemoryLockKind.ReadWrite, LockMode.Write);
    public static readonly LockRequest Leader = new(InMemoryLockKind.Election, LockMode.Exclusive);

    public static LockRequest ForSemaphore(int permits) => new(InMemoryLockKind.Semaphore, LockMode.Exclusive, permits);
}
