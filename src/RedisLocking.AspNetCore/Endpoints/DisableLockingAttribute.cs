namespace RedisLocking;

/// <summary>
/// Specifies that an endpoint acquires no lock, even if its group, controller, or base class has <see cref="LockedAttribute"/>. If an endpoint has
/// multiple lock attributes or conventions, the last one applies. A class or method can't have both attributes.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class DisableLockingAttribute : Attribute;
