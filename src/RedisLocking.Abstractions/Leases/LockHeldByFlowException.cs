namespace RedisLocking;

/// <summary>
/// The exception that is thrown when an async flow tries to acquire a lock that it already holds. Locks aren't reentrant, so the flow would
/// wait for itself. This indicates a programming error rather than a conflict, so it's thrown immediately, regardless of the wait time.
/// </summary>
/// <remarks>
/// An async flow holds the leases that <see cref="ILockLeaseAccessor"/> exposes, which are acquired by
/// <see cref="DistributedLockExtensions.RunAsync(IDistributedLock, Func{ILockLease, CancellationToken, Task}, CancellationToken)"/> and by
/// the adapters. Permits of the same semaphore don't exclude each other. If <see cref="DeadlockOptions.Recursion"/> is
/// <see cref="LockRuleAction.Refuse"/>, this exception is also thrown for a lock that the flow acquired directly.
/// A task belongs to the flow that starts it, even if it's never awaited. To let independent background work wait for the lock, start it under
/// <see cref="ExecutionContext.SuppressFlow"/>.
/// </remarks>
public sealed class LockHeldByFlowException : InvalidOperationException
{
    private const string BackgroundWorkAdvice =
        "If this is independent background work that the holder does not await, start its task inside 'using (ExecutionContext.SuppressFlow())'.";

    /// <summary>Initializes a new instance of the <see cref="LockHeldByFlowException"/> class.</summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="advice">An optional sentence that describes how to fix the error.</param>
    public LockHeldByFlowException(LockName name, string? advice = null)
        : base($"Lock '{name}' is already held by this async flow, which would wait for itself.{(advice is null ? "" : " " + advice)} {BackgroundWorkAdvice}")
    {
        ArgumentNullException.ThrowIfNull(name);
        Name = name;
    }

    /// <summary>Gets the name of the lock.</summary>
    public LockName Name { get; }
}
