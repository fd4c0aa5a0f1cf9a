using System.Runtime.CompilerServices;

namespace RedisLocking.Optimistic;

/// <summary>Gets and sets the <see cref="VersionAttribute"/> property of a value. Created by <see cref="VersionPropertyResolver"/>.</summary>
/// <param name="name">The type and property name, for error messages.</param>
/// <param name="getter">A delegate that gets the property value.</param>
/// <param name="setter">A delegate that sets the property value, or null if only a constructor can set it.</param>
internal sealed class VersionProperty(string name, Func<object, object?> getter, Action<object, object?>? setter)
{
    /// <summary>Gets the name of the property in the serialized value, or null if the serializer omits it.</summary>
    public string? JsonName { get; init; }

    /// <summary>
    /// Gets a value indicating whether the version can be set on an object that belongs to the application, which excludes
    /// <see langword="init"/> accessors.
    /// </summary>
    public bool IsMutable { get; init; }

    /// <summary>Gets a value indicating whether the property has a <see langword="set"/> or <see langword="init"/> accessor.</summary>
    public bool HasSetter => setter is not null;

    public static InvalidOperationException CreateNoSetterException(string name) =>
        new($"The [Version] property {name} cannot be set when an entry is read. Add a set or init accessor, which can be private.");

    public long GetVersion(object value) => (long)getter(value)!;

    /// <exception cref="InvalidOperationException">The property has no setter.</exception>
    public void SetVersion(object value, long version)
    {
        if (setter is null)
            throw CreateNoSetterException(name);
        setter(value, version);
    }

    /// <summary>Returns a shallow copy of an immutable value with a different version.</summary>
    public object CopyWithVersion(object value, long version)
    {
        var copy = Clone(value);
        SetVersion(copy, version);
        return copy;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "MemberwiseClone")]
    private static extern object Clone(object value);
}
