using System.Runtime.InteropServices;
using RedisLocking.Leases;

namespace RedisLocking.Acquisition;

/// <summary>Represents the state of a lock at the time of an administration call.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LockSnapshot(
    LockName Name, InMemoryLockKind Kind, IReadOnlyList<IHolder> Holders, IReadOnlyList<LockWaiter> Waiters, int Permits);
