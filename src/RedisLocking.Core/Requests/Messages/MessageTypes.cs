using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using RedisLocking.Unions;

namespace RedisLocking.Core.Requests.Messages;

/// <summary>Provides extension methods that inspect the lock attributes of a message type.</summary>
internal static class MessageTypes
{
    /// <summary>Determines whether the type, or one of the cases that it represents, requests a lock.</summary>
    public static bool HasLock(this Type type) => type.GetMessageCases().Any(HasOwnLock);

    /// <summary>Determines whether the type itself requests a lock, even if the settings are invalid. A fenced message also requires a lock.</summary>
    public static bool HasOwnLock(this Type type) =>
        type.IsDefined(typeof(LockedAttribute), inherit: true) || type.IsAssignableTo(typeof(ILockedMessage)) || type.IsFenced();

    /// <summary>Determines whether the type is a union that has no lock itself. Such a union is a wrapper of its case.</summary>
    public static bool UsesLocksOfCase(this Type type) => UnionTypes.IsUnion(type) && !type.HasOwnLock();

    /// <summary>Returns the cases of a union that uses their locks, or otherwise the type itself.</summary>
    public static IReadOnlyList<Type> GetMessageCases(this Type type) => UnionTypes.GetCases(type, stopAt: HasOwnLock);

    /// <summary>Returns the case of a union that uses its locks, or null if it has no case.</summary>
    /// <exception cref="LockedMessageException">The union can't be read.</exception>
    public static object? GetMessageCase(object union)
    {
        var unionCase = UnionTypes.Unwrap(union, stopAt: HasOwnLock);
        return ReferenceEquals(unionCase, union)
            ? throw new LockedMessageException(union.GetType(), "it is a union whose Value can't be read; implement IUnion, or exclude it from trimming")
            : unionCase;
    }

    /// <summary>
    /// Determines whether a lock name might need a value from the HTTP request. The result is always true for a type that wraps another message
    /// (<c>Inner</c> is set, or it's a union), because the templates of that message aren't known until it's sent.
    /// </summary>
    public static bool MayNeedHttpRequest(this Type type)
    {
        if (type.GetCustomAttribute<LockedAttribute>(inherit: true) is not { } locked)
            return type.UsesLocksOfCase();
        if (locked.Inner is not null)
            return true;
        return locked.Templates.Any(static text => LockTemplate.TryParse(text, out var template) && template.Placeholders.Any(HttpCaller.ProvidesValue));
    }

    /// <summary>Determines whether the type, or a case of it, is a collection or a scalar value, so that a wrapper can't use its locks.</summary>
    [RequiresUnreferencedCode(PlaceholderPath.TrimmingWarning)]
    public static bool IsCollectionOrScalar(this Type declaredType)
    {
        return UnionTypes.GetCases(declaredType, stopAt: IsMessage).Any(static type => !IsMessage(type) && IsData(type));

        // A generic wrapper also receives requests without a lock, which can derive from a list.
        static bool IsMessage(Type type) => type.HasOwnLock() || type.GetInterface("MediatR.IBaseRequest") is not null;

        static bool IsData(Type type) => type.IsPrimitive || type.IsAssignableTo(typeof(IFormattable)) || type.IsAssignableTo(typeof(IEnumerable));
    }

    public static bool IsFenced(this Type type) => type.IsDefined(typeof(IFencedWork), inherit: true);
}
