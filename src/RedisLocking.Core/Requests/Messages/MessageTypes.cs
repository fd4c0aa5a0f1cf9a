using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>Provides extension methods that inspect the lock attributes of a message type.</summary>
internal static class MessageTypes
{
    /// <summary>Determines whether messages of this type request a lock, even if the settings are invalid. A fenced message also requires a lock.</summary>
    public static bool HasLock(this Type type) =>
        type.IsDefined(typeof(LockedAttribute), inherit: true) || type.IsAssignableTo(typeof(ILockedMessage)) || type.IsFenced();

    /// <summary>
    /// Determines whether a lock name might need a value from the HTTP request. The result is always true for a type that wraps another message
    /// (<c>Inner</c> is set), because the templates of that message aren't known until it's sent.
    /// </summary>
    public static bool MayNeedHttpRequest(this Type type)
    {
        if (type.GetCustomAttribute<LockedAttribute>(inherit: true) is not { } locked)
            return false;
        if (locked.Inner is not null)
            return true;
        return locked.Templates.Any(static text => LockTemplate.TryParse(text, out var template) && template.Placeholders.Any(HttpCaller.ProvidesValue));
    }

    /// <summary>Determines whether the type is a collection or a scalar value instead of a message, so that a wrapper can't use its locks.</summary>
    [RequiresUnreferencedCode(PlaceholderPath.TrimmingWarning)]
    public static bool IsCollectionOrScalar(this Type declaredType)
    {
        // A generic wrapper also receives requests without a lock, which can derive from a list.
        var type = Nullable.GetUnderlyingType(declaredType) ?? declaredType;
        var isMessage = type.HasLock() || type.GetInterface("MediatR.IBaseRequest") is not null;
        return !isMessage && (type.IsPrimitive || type.IsAssignableTo(typeof(IFormattable)) || type.IsAssignableTo(typeof(IEnumerable)));
    }

    public static bool IsFenced(this Type type) => type.IsDefined(typeof(IFencedWork), inherit: true);
}
