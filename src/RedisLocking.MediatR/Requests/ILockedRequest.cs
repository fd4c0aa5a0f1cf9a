namespace RedisLocking;

/// <summary>
/// Represents a request that computes its own lock name. Use it for names that a template can't express. To set the policy or share a held lock, add
/// a <see cref="LockedAttribute"/> without templates: <c>[Locked(Policy = "patient")]</c>.
/// </summary>
public interface ILockedRequest : ILockedMessage
{
    /// <summary>Gets the name of the lock that is held while the request is handled. The property is read once each time the request is sent.</summary>
    new LockName LockName { get; }

    /// <inheritdoc/>
    LockName ILockedMessage.LockName => LockName;
}
