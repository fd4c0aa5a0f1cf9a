namespace RedisLocking.Testing;

/// <summary>Represents an event in <see cref="TestLocks.History"/>.</summary>
/// <param name="Kind">The kind of the event.</param>
/// <param name="Name">The name of the lock. If multiple locks were requested together, this is the lock that the event applies to.</param>
/// <param name="Token">The fencing token of the lease, or null if no lease was acquired.</param>
/// <param name="At">The time of the event, by the clock of the <see cref="TestLocks"/>.</param>
public sealed record LockEvent(LockEventKind Kind, LockName Name, FencingToken? Token, DateTimeOffset At)
{
    /// <summary>Returns a one-line description for assertion messages, such as <c>Acquired register:ada #1767225600000000</c>.</summary>
    public override string ToString() => Token is { } token ? $"{Kind} {Name} #{token}" : $"{Kind} {Name}";
}
