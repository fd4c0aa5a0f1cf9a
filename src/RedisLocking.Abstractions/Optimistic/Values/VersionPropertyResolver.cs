using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Unions;

namespace RedisLocking.Optimistic;

/// <summary>
/// Finds the <see cref="VersionAttribute"/> property of values that are passed as one declared type. The JSON contract of the
/// declared type is searched first, because that doesn't depend on reflection metadata. If the contract has no such property,
/// the runtime type of the value is searched, including its non-public properties and its interfaces.
/// </summary>
internal sealed class VersionPropertyResolver
{
    private const BindingFlags DeclaredProperties =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private const string TrimmingJustification =
        "The trimmer preserves the properties that the application uses, and a source-generated contract preserves its properties for Native AOT.";

    private static readonly ConditionalWeakTable<JsonTypeInfo, VersionPropertyResolver> Resolvers = [];

    private readonly ConditionalWeakTable<Type, VersionProperty?> _byRuntimeType = [];
    private readonly ConditionalWeakTable<Type, Type?> _versionedCases = [];
    private readonly JsonTypeInfo _contract;
    private readonly JsonPropertyInfo? _declaredProperty;

    private VersionPropertyResolver(JsonTypeInfo contract)
    {
        _contract = contract;
        var marked = contract.Properties.Where(property => property.Get is not null && HasVersionAttribute(property.AttributeProvider)).ToList();
        ThrowIfMultiple(contract.Type, marked.Count);
        _declaredProperty = marked.SingleOrDefault();
        if (_declaredProperty is not null)
            ThrowIfNotInt64(GetDisplayName(contract.Type, _declaredProperty), _declaredProperty.PropertyType);
    }

    /// <summary>Gets the JSON name of the version property if it's part of the declared type's contract; otherwise, null.</summary>
    public string? DeclaredJsonName => _declaredProperty?.Name;

    /// <exception cref="InvalidOperationException">The declared type uses the attribute incorrectly.</exception>
    public static VersionPropertyResolver GetOrCreate(JsonTypeInfo contract) => Resolvers.GetOrAdd(contract, static contract => new(contract));

    /// <summary>Returns the version property of a value, or null if it has none.</summary>
    /// <exception cref="InvalidOperationException">The type of the value uses the attribute incorrectly.</exception>
    public VersionProperty? Find<T>(T value) =>
        value is null ? null : _byRuntimeType.GetOrAdd(value.GetType(), static (type, resolver) => resolver.Resolve(type), this);

    /// <summary>Rejects the write of a union whose cases have a version property. The store neither sets nor checks that property.</summary>
    /// <exception cref="InvalidOperationException">The value is such a union, and has no version property itself.</exception>
    public void ThrowIfVersionIsInCase(object? value)
    {
        var unionCase = UnionTypes.Unwrap(value);
        if (ReferenceEquals(unionCase, value) || Find(value) is not null)
            return;

        // The class of the case can derive from a declared case that has no version.
        var union = value!.GetType();
        var versioned = _versionedCases.GetOrAdd(union, FindVersionedCase);
        if (versioned is null && unionCase is not null)
            versioned = _versionedCases.GetOrAdd(unionCase.GetType(), FindVersionedCase);

        if (versioned is not null)
        {
            throw new InvalidOperationException(
                $"The union {union.Name} cannot be written, because its case {versioned.Name} has a [Version] property, which has no effect in a union. "
                + "Remove the attribute and pass the version of the entry to the write, or use a class hierarchy instead of the union.");
        }
    }

    private Type? FindVersionedCase(Type type) => UnionTypes.GetCases(type, stopAt: HasVersionProperty).FirstOrDefault(HasVersionProperty);

    private bool HasVersionProperty(Type type)
    {
        var serialized = _contract.Options.TryGetTypeInfo(type, out var contract) ? contract.Properties : [];
        return serialized.Any(static property => HasVersionAttribute(property.AttributeProvider))
            || GetProperties(type).Concat(GetInterfaceProperties(type)).Any(HasVersionAttribute);
    }

    private VersionProperty? Resolve(Type runtimeType) =>
        _declaredProperty is null ? ResolveFromRuntimeType(runtimeType) : ResolveFromContract(_declaredProperty, runtimeType);

    private VersionProperty ResolveFromContract(JsonPropertyInfo declared, Type runtimeType)
    {
        var name = GetDisplayName(runtimeType, declared);
        var setMethod = declared.AttributeProvider is PropertyInfo property ? FindSetMethod(runtimeType, property) : null;
        var isMutable = setMethod is not null && !IsInitOnly(setMethod);
        // Use the contract's setter for a mutable property. Otherwise, prefer the set or init accessor that reflection found.
        var setter = declared.Set;
        if (!isMutable || setter is null)
            setter = CreateSetter(setMethod) ?? setter;

        // The contract of a base type doesn't show whether a derived type has a constructor parameter for the version, so assume that it has.
        var canUseConstructor = declared.AssociatedParameter is not null || runtimeType != _contract.Type;
        if (setter is null && !canUseConstructor)
            throw VersionProperty.CreateNoSetterException(name);
        return new VersionProperty(name, declared.Get!, setter) { JsonName = declared.Name, IsMutable = isMutable };
    }

    private VersionProperty? ResolveFromRuntimeType(Type runtimeType)
    {
        var marked = FindMarked(GetProperties(runtimeType));
        if (marked.Count == 0)
            marked = FindMarked(GetInterfaceProperties(runtimeType));
        ThrowIfMultiple(runtimeType, marked.Count);
        if (marked is not [var property])
            return null;

        var name = $"{runtimeType.Name}.{property.Name}";
        ThrowIfNotInt64(name, property.PropertyType);
        if (property.GetMethod is not { IsStatic: false } || property.GetIndexParameters().Length > 0)
            throw new InvalidOperationException($"The [Version] property {name} cannot be read from a value. Use an instance property with a get accessor.");
        var setMethod = FindSetMethod(runtimeType, property) ?? throw VersionProperty.CreateNoSetterException(name);
        return new VersionProperty(name, property.GetValue, CreateSetter(setMethod))
        {
            JsonName = FindJsonName(runtimeType, property),
            IsMutable = !IsInitOnly(setMethod),
        };
    }

    private string? FindJsonName(Type runtimeType, PropertyInfo property)
    {
        var contract = _contract;
        var serializesRuntimeType = contract.Type == typeof(object) || contract.PolymorphismOptions is not null;
        if (serializesRuntimeType && contract.Options.TryGetTypeInfo(runtimeType, out var runtimeContract))
            contract = runtimeContract;
        var jsonProperty = contract.Properties.FirstOrDefault(candidate => candidate.Get is not null && candidate.GetMemberName() == property.Name);
        return jsonProperty?.Name;
    }

    // An override can repeat the attribute of the property that it overrides, so each name is counted once.
    private static List<PropertyInfo> FindMarked(IEnumerable<PropertyInfo> properties) =>
        [.. properties.Where(HasVersionAttribute).DistinctBy(property => property.Name, StringComparer.Ordinal)];

    // An interface, a base class or an override can declare only the getter of a property that has a setter elsewhere in the hierarchy.
    private static MethodInfo? FindSetMethod(Type runtimeType, PropertyInfo property)
    {
        if (property.SetMethod is { } setMethod)
            return setMethod;

        var writable = GetProperties(runtimeType)
            .Find(candidate => candidate.Name == property.Name && candidate.PropertyType == typeof(long) && candidate.CanWrite);
        return writable?.SetMethod;
    }

    private static Action<object, object?>? CreateSetter(MethodInfo? setMethod) =>
        setMethod is null ? null : (value, version) => setMethod.Invoke(value, BindingFlags.DoNotWrapExceptions, binder: null, [version], culture: null);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmingJustification)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static List<PropertyInfo> GetProperties(Type type)
    {
        var properties = new List<PropertyInfo>();
        for (var current = type; current is not null; current = current.BaseType)
            properties.AddRange(current.GetProperties(DeclaredProperties));
        return properties;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmingJustification)]
    private static IEnumerable<PropertyInfo> GetInterfaceProperties(Type type) => type.GetInterfaces().SelectMany(GetProperties);

    private static bool HasVersionAttribute(ICustomAttributeProvider? member) => member?.IsDefined(typeof(VersionAttribute), inherit: true) == true;

    private static bool IsInitOnly(MethodInfo setMethod) => setMethod.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit));

    private static string GetDisplayName(Type type, JsonPropertyInfo property) => $"{type.Name}.{property.GetMemberName()}";

    private static void ThrowIfMultiple(Type type, int count)
    {
        if (count > 1)
            throw new InvalidOperationException($"{type.Name} has {count} properties with [Version]. Apply the attribute to only one property.");
    }

    private static void ThrowIfNotInt64(string name, Type propertyType)
    {
        if (propertyType != typeof(long))
            throw new InvalidOperationException($"The [Version] property {name} is of type {propertyType.Name}. Change its type to long.");
    }
}
