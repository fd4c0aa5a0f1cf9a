namespace RedisLocking;

/// <summary>
/// The exception that is thrown when an async flow requests locks in an order that violates <see cref="DeadlockOptions.Order"/>. This
/// indicates a programming error rather than a conflict, so it's thrown even if the lock is free.
/// </summary>
public sealed class LockOrderException : InvalidOperationException
{
    /// <summary>Initializes a new instance of the <see cref="LockOrderException"/> class.</summary>
    /// <param name="name">The name of the requested lock.</param>
    /// <param name="held">The name of the held lock that comes later in the order.</param>
    public LockOrderException(LockName name, LockName held)
        : base(
            $"This async flow would wait for lock '{name}' while it holds '{held}', which violates the lock order. Acquire '{name}' first, in a separate call.")
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(held);
        Name = name;
        Held = held;
    }

    /// <summary>Gets the name of the requested lock.</summary>
    public LockName Name { get; }

    /// <summary>Gets the name of the lock that the async flow would hold during the wait, and that comes later in the order.</summary>
    public LockName Held { get; }
}
