namespace RedisLocking;

/// <summary>
/// A message that computes the name of its lock, for names that a template cannot express. Add a <see cref="LockedAttribute"/>
/// without templates to set the policy or sharing: <c>[Locked(Policy = "patient")]</c>.
/// </summary>
public interface ILockedMessage
{
    /// <summary>The lock under which the message is handled. It is read once for each run.</summary>
    LockName LockName { get; }
}
