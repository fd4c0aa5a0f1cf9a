namespace RedisLocking;

/// <summary>
/// An async flow tried to take a lock that it already holds. Locks are not reentrant, so it would wait for itself. This
/// is a bug in the program and not a conflict, so it is thrown at once, whatever the wait.
/// </summary>
/// <remarks>
/// A flow holds the leases of
/// <see cref="DistributedLockExtensions.RunAsync(IDistributedLock, Func{ILockLease, CancellationToken, Task}, CancellationToken)"/>
/// and of the adapters, as <see cref="ILockLeaseAccessor"/> shows them. Permits of one semaphore do not exclude each
/// other. If <see cref="DeadlockOptions.Recursion"/> refuses it, a request also fails for a lock that the flow has acquired itself.
/// </remarks>
public sealed class LockHeldByFlowException : InvalidOperationException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="advice">A sentence that says how to fix it. Null adds nothing.</param>
    public LockHeldByFlowException(LockName name, string? advice = null)
        : base($"Lock '{name}' is already held by this async flow, which would wait for itself.{(advice is null ? "" : " " + advice)}")
    {
        ArgumentNullException.ThrowIfNull(name);
        Name = name;
    }

    /// <summary>The lock.</summary>
    public LockName Name { get; }
}
