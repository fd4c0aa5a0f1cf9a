using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.Optimistic;

/// <summary>
/// Extends a store's serializer options, so that they also restore tuples, properties with a private setter, and mutable collections without a setter.
/// By default, the serializer silently skips these members.
/// </summary>
internal static class RestoringOptions
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> ByStoreOptions = [];

    public static JsonSerializerOptions GetOrCreate(JsonSerializerOptions storeOptions) => ByStoreOptions.GetOrAdd(storeOptions, Create);

    public static bool IsValueTuple(Type type) => type.IsValueType && type.IsAssignableTo(typeof(ITuple));

    private static JsonSerializerOptions Create(JsonSerializerOptions storeOptions)
    {
        var options = new JsonSerializerOptions(storeOptions)
        {
            TypeInfoResolver = storeOptions.TypeInfoResolver?.WithAddedModifier(contract => Extend(contract, storeOptions)),
        };
        options.MakeReadOnly();
        return options;
    }

    private static void Extend(JsonTypeInfo contract, JsonSerializerOptions storeOptions)
    {
        if (contract.Kind != JsonTypeInfoKind.Object)
            return;

        if (IsValueTuple(contract.Type) && contract.Properties.Count == 0 && RuntimeFeature.IsDynamicCodeSupported)
            AddTupleItems(contract);

        foreach (var property in contract.Properties)
        {
            if (IsWrittenButNotRead(contract, property) && CreateSetter(contract, property) is { } setter && CanCreate(property, storeOptions))
            {
                property.Set = setter;
                property.IsSetNullable = property.IsGetNullable;
            }
        }
    }

    // The names are the same as with IncludeFields, so an application can turn that option off.
    [RequiresDynamicCode("Creates the metadata of properties at run time.")]
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The item types are resolved through the application's resolver.")]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The runtime preserves the fields of a tuple.")]
    private static void AddTupleItems(JsonTypeInfo contract)
    {
        foreach (var field in contract.Type.GetFields(BindingFlags.Instance | BindingFlags.Public))
        {
            var name = contract.Options.PropertyNamingPolicy?.ConvertName(field.Name) ?? field.Name;
            var item = contract.CreateJsonPropertyInfo(field.FieldType, name);
            item.AttributeProvider = field;
            item.Get = field.GetValue;
            item.Set = field.SetValue;
            contract.Properties.Add(item);
        }
    }

    private static bool IsWrittenButNotRead(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        if (property is not { Get: not null, Set: null, AssociatedParameter: null, IsExtensionData: false } || property.IsIgnored())
            return false;

        var handling = property.ObjectCreationHandling ?? contract.PreferredPropertyObjectCreationHandling ?? contract.Options.PreferredObjectCreationHandling;
        return handling != JsonObjectCreationHandling.Populate || property.PropertyType.IsValueType || property.PropertyType == typeof(string);
    }

    private static Action<object, object?>? CreateSetter(JsonTypeInfo contract, JsonPropertyInfo property) => property.AttributeProvider switch
    {
        PropertyInfo { CanWrite: true } writable => writable.SetValue,
        PropertyInfo getOnly => GetOnlyCollections.CreateSetter(contract, getOnly),
        _ => null,
    };

    // A member whose type the serializer can't create remains skipped, because it would make the whole value unreadable.
    private static bool CanCreate(JsonPropertyInfo property, JsonSerializerOptions storeOptions) =>
        property.CustomConverter is not null || CanCreate(property.PropertyType, storeOptions);

    private static bool CanCreate(Type type, JsonSerializerOptions storeOptions)
    {
        if (!storeOptions.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var contract))
            return false;
        if (contract.Kind is JsonTypeInfoKind.None or JsonTypeInfoKind.Union || contract.PolymorphismOptions is not null)
            return true;
        if (contract.Kind == JsonTypeInfoKind.Object)
            return contract.CreateObject is not null || (!type.IsAbstract && contract.ConstructorAttributeProvider is not null);

        return contract.CanCreateCollection() && (contract.ElementType == type || CanCreate(contract.ElementType!, storeOptions));
    }
}
