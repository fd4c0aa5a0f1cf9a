namespace RedisLocking;

/// <summary>
/// An async flow requested two locks against <see cref="DeadlockOptions.Order"/>. This is a bug in the program and not a
/// conflict, so it is thrown even if the lock is free.
/// </summary>
public sealed class LockOrderException : InvalidOperationException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="name">See <see cref="Name"/>.</param>
    /// <param name="held">See <see cref="Held"/>.</param>
    public LockOrderException(LockName name, LockName held)
        : base($"This async flow would wait for lock '{name}' while it holds '{held}', which is against the lock order. Take '{name}' first, in a call of its own.")
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(held);
        Name = name;
        Held = held;
    }

    /// <summary>The requested lock.</summary>
    public LockName Name { get; }

    /// <summary>The lock that the flow would hold during the wait, although it comes later in the order.</summary>
    public LockName Held { get; }
}
