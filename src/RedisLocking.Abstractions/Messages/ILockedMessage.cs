namespace RedisLocking;

/// <summary>
/// Represents a message that computes its own lock name. Use it for names that a template can't express. To set the policy or share a held lock, add
/// a <see cref="LockedAttribute"/> without templates: <c>[Locked(Policy = "patient")]</c>.
/// </summary>
public interface ILockedMessage
{
    /// <summary>Gets the name of the lock that is held while the message is handled.</summary>
    /// <remarks>For a MediatR request, the property is read again before the handler starts, to verify that no behavior has changed the name.</remarks>
    LockName LockName { get; }
}
