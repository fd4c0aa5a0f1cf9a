using System.Reflection;

namespace RedisLocking.Core.Attributes.Messages;

internal static class MessageTypes
{
    /// <summary>Whether messages of this type ask for a lock, rightly or wrongly. A fenced one needs a lock too.</summary>
    public static bool HasLock(this Type type) =>
        type.IsDefined(typeof(LockedAttribute), inherit: true) || type.IsAssignableTo(typeof(ILockedMessage)) || type.IsFenced();

    /// <summary>Whether a name may need a value of the HTTP request. The message inside of a wrapper is not known by the type.</summary>
    public static bool MayNeedCaller(this Type type) =>
        type.GetCustomAttribute<LockedAttribute>(inherit: true) is { } locked
        && (locked.Inner is not null
            || locked.Templates.Any(static text => LockTemplate.TryParse(text, out var template) && template.Placeholders.Any(HttpCaller.Fills)));

    public static bool IsFenced(this Type type) => type.IsDefined(typeof(IFencedWork), inherit: true);
}
