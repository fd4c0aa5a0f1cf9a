using System.Reflection;

namespace RedisLocking.Core.Attributes.Messages;

/// <summary>Provides extension methods that inspect the lock attributes of a message type.</summary>
internal static class MessageTypes
{
    /// <summary>Determines whether messages of this type request a lock, even if the settings are invalid. A fenced message also requires a lock.</summary>
    public static bool HasLock(this Type type) =>
        type.IsDefined(typeof(LockedAttribute), inherit: true) || type.IsAssignableTo(typeof(ILockedMessage)) || type.IsFenced();

    /// <summary>
    /// Determines whether a lock name might need a value from the HTTP request. That's always true for a wrapper, whose inner message is unknown.
    /// </summary>
    public static bool MayNeedHttpRequest(this Type type)
    {
        if (type.GetCustomAttribute<LockedAttribute>(inherit: true) is not { } locked)
            return false;
        if (locked.Inner is not null)
            return true;
        return locked.Templates.Any(static text => LockTemplate.TryParse(text, out var template) && template.Placeholders.Any(HttpCaller.ProvidesValue));
    }

    public static bool IsFenced(this Type type) => type.IsDefined(typeof(IFencedWork), inherit: true);
}
