using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.Optimistic;

/// <summary>Restores a collection property that has no setter, by filling the collection that the constructor has created.</summary>
internal static class GetOnlyCollections
{
    private const string TrimmingJustification = "If a member is trimmed, the collection isn't restored, and the write of its items is rejected.";

    /// <summary>Returns a delegate that fills the property's collection, or null if the property is computed or isn't a collection.</summary>
    public static Action<object, object?>? CreateSetter(JsonTypeInfo contract, PropertyInfo property)
    {
        if (!JsonMembers.IsCollection(property.PropertyType) || !HasBackingField(property))
            return null;

        var collectionOfOtherInstance = new Lazy<object?>(() => contract.CreateObject is { } create ? property.GetValue(create()) : null);
        return (owner, stored) =>
        {
            if (property.GetValue(owner) is not IEnumerable collection || stored is not IEnumerable items)
                return;

            // A constructor with parameters might have derived the items from them, and a static collection belongs to all instances.
            var mayBeDerived = contract.CreateObject is null && collection.Cast<object?>().Any();
            var isShared = ReferenceEquals(collection, collectionOfOtherInstance.Value);
            if (!mayBeDerived && !isShared)
                ReplaceItems(collection, items);
        };
    }

    // The getter of a computed property can't be called before the other members are restored.
    // A backing field can be named _items or, in the code that the Protocol Buffers compiler generates, items_.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static bool HasBackingField(PropertyInfo property) => property.DeclaringType!
        .GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
        .Any(field => field.Name == $"<{property.Name}>k__BackingField" || field.Name.Trim('_').Equals(property.Name, StringComparison.OrdinalIgnoreCase));

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static void ReplaceItems(IEnumerable collection, IEnumerable items)
    {
        var type = collection.GetType().GetInterface(typeof(ICollection<>).FullName!);
        var isMutable = type?.GetProperty(nameof(ICollection<>.IsReadOnly))?.GetValue(collection) is false;
        if (!isMutable || type!.GetMethod(nameof(ICollection<>.Clear)) is not { } clear || type.GetMethod(nameof(ICollection<>.Add)) is not { } add)
            return;

        clear.Invoke(collection, parameters: null);
        foreach (var item in items)
            add.Invoke(collection, [item]);
    }
}
