namespace RedisLocking;

/// <summary>
/// A request that computes the name of its lock, for names that a template cannot express. Add a <see cref="LockedAttribute"/>
/// without templates to set the policy or sharing: <c>[Locked(Policy = "patient")]</c>.
/// </summary>
public interface ILockedRequest : ILockedMessage
{
    /// <summary>The lock under which the request is handled. It is read once each time the request is sent.</summary>
    new LockName LockName { get; }

    /// <inheritdoc/>
    LockName ILockedMessage.LockName => LockName;
}
