namespace RedisLocking.Core.Attributes.Messages;

internal static class MessageTypes
{
    /// <summary>Whether messages of this type ask for a lock, rightly or wrongly. A fenced one needs a lock too.</summary>
    public static bool HasLock(this Type type) =>
        type.IsDefined(typeof(LockedAttribute), inherit: true) || type.IsAssignableTo(typeof(ILockedMessage)) || type.IsFenced();

    public static bool IsFenced(this Type type) => type.IsDefined(typeof(IFencedWork), inherit: true);
}
