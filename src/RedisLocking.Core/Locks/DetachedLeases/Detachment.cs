using System.Runtime.InteropServices;

namespace RedisLocking.Core.Locks.DetachedLeases;

/// <summary>Represents the result of detaching a lease: its part of the handle, and the detached lease.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Detachment(DetachedGrant Grant, IDetachedLease Lease);
