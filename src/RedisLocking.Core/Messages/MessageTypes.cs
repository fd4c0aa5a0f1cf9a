namespace RedisLocking.Messages;

internal static class MessageTypes
{
    /// <summary>Whether messages of this type ask for a lock, rightly or wrongly.</summary>
    public static bool HasLock(this Type type) => type.IsDefined(typeof(LockedAttribute), inherit: true) || type.IsAssignableTo(typeof(ILockedMessage));
}
