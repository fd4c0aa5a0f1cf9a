using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.Optimistic;

/// <summary>Compares a value with the copy that is read back from its JSON, to find a public member that the store would lose.</summary>
/// <remarks>Each method returns the path of the first lost member relative to its argument, such as <c>.Lines[].Price</c>, or null if there is none.</remarks>
internal sealed class LostMemberFinder(JsonSerializerOptions options)
{
    /// <summary>The path that refers to the compared value itself.</summary>
    private const string Itself = "";

    private const string TrimmingJustification = "The trimmer preserves the members that the application uses.";

    private static readonly ConditionalWeakTable<JsonTypeInfo, FieldInfo[]> UnserializedFields = [];

    // Only a reference handler lets the serializer accept cycles.
    private readonly HashSet<object>? _visited = options.ReferenceHandler is null ? null : new(ReferenceEqualityComparer.Instance);

    public string? Find(object? original, object? copy, Type declaredType)
    {
        var wasVisited = original is not (null or string or ValueType) && _visited?.Add(original) is false;
        if (wasVisited || ReferenceEquals(original, copy))
            return null;
        if (original is null || copy is null)
            return Itself;
        if (!options.TryGetTypeInfo(Nullable.GetUnderlyingType(declaredType) ?? declaredType, out var contract))
            return null;
        if (declaredType == typeof(object) && copy is JsonElement json && original is not JsonElement)
            return FindInUntypedValue(original, json);

        return (contract.Kind, original, copy) switch
        {
            (JsonTypeInfoKind.Object, _, _) => FindInObject(original, copy),
            (JsonTypeInfoKind.Union, _, _) => FindInUnion(contract, original, copy),
            (JsonTypeInfoKind.Dictionary, IDictionary entries, IDictionary copies) => FindInDictionary(entries, copies, contract.ElementType!),
            (JsonTypeInfoKind.Enumerable, IEnumerable items, IEnumerable copies) => FindInSequence(items, copies, contract.ElementType!),
            _ => original.Equals(copy) || ToJson(original, contract.Type) == ToJson(copy, contract.Type) ? null : Itself,
        };
    }

    /// <summary>Compares the items of a collection that can be read only as another collection type, such as a query or a read-only view.</summary>
    public string? FindInUnreadableCollection(IEnumerable original, JsonElement json) => (original, json.ValueKind) switch
    {
        (_, JsonValueKind.Array) => FindInItems(original.Cast<object?>(), json.EnumerateArray().Select(ToCopy), typeof(object)),
        (IDictionary entries, _) => FindInItems(entries.Values.Cast<object?>(), json.EnumerateObject().Select(entry => ToCopy(entry.Value)), typeof(object)),
        _ => null,
    };

    private static object? ToCopy(JsonElement json) => json.ValueKind == JsonValueKind.Null ? null : json;

    private static string? Prepend(string step, string? path) => path is null ? null : step + path;

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static FieldInfo[] FindUnserializedFields(JsonTypeInfo contract) =>
    [
        .. contract.Type.GetFields(BindingFlags.Instance | BindingFlags.Public)
            .Where(static field => !field.IsDefined(typeof(JsonIgnoreAttribute)))
            .Where(field => contract.Properties.All(property => property.GetMemberName() != field.Name)),
    ];

    private static bool AreFieldValuesEqual(object? original, object? copy) =>
        original is IEnumerable items && copy is IEnumerable copies ? items.Cast<object?>().SequenceEqual(copies.Cast<object?>()) : Equals(original, copy);

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static bool IsUnordered(IEnumerable items) =>
        items.GetType().Name == typeof(ConcurrentBag<>).Name || items.GetType().GetInterface(typeof(IReadOnlySet<>).FullName!) is not null;

    /// <summary>
    /// Determines whether the property differs only because it was calculated from a constructor argument that has changed since, as after a
    /// <see langword="with"/> expression. The copy then has the current result.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static bool IsRecalculated(JsonTypeInfo contract, JsonPropertyInfo property, object copy)
    {
        var isAutoProperty = property.AttributeProvider is PropertyInfo { GetMethod: { } getter } && getter.IsDefined(typeof(CompilerGeneratedAttribute));
        var isImmutable = property.PropertyType.IsValueType || property.PropertyType == typeof(string);
        var hasChangeableArgument = contract.Properties.Any(static other => other is { AssociatedParameter: not null, Set: not null });
        var otherConstructors = contract.Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(constructor => !constructor.Equals(contract.ConstructorAttributeProvider) && !constructor.IsDefined(typeof(CompilerGeneratedAttribute)));
        if (!isAutoProperty || !isImmutable || !hasChangeableArgument || otherConstructors.Any())
            return false;

        // A generated ID or a creation time differs in each copy.
        var secondCopy = JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(copy, contract), contract)!;
        return Equals(property.Get!(copy), property.Get(secondCopy));
    }

    // A member of type object is read as a JsonElement, which the application converts to the original type.
    private string? FindInUntypedValue(object original, JsonElement json)
    {
        if (!options.TryGetTypeInfo(original.GetType(), out var contract) || contract.Kind == JsonTypeInfoKind.None)
            return null;

        try
        {
            _visited?.Remove(original);
            return Find(original, json.Deserialize(contract), contract.Type);
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException or JsonException)
        {
            // The application reads this JSON as another type.
            return null;
        }
    }

    // The contract determines the declared case, whose members are the ones that are serialized.
    private string? FindInUnion(JsonTypeInfo contract, object original, object copy)
    {
        var (caseType, originalCase) = contract.UnionDeconstructor!(original);
        var (copiedType, copiedCase) = contract.UnionDeconstructor(copy);
        if (originalCase is null && copiedCase is null)
            return null;

        return caseType is not null && caseType == copiedType ? Find(originalCase, copiedCase, caseType) : Itself;
    }

    private string? FindInObject(object original, object copy)
    {
        if (original.GetType() != copy.GetType())
            return Itself;
        if (!options.TryGetTypeInfo(original.GetType(), out var contract))
            return null;

        // With Native AOT, the items of a tuple are neither serialized nor visible to reflection.
        if (RestoringOptions.IsValueTuple(contract.Type) && contract.Properties.Count == 0)
            return original.Equals(copy) ? null : Itself;

        foreach (var field in UnserializedFields.GetOrAdd(contract, FindUnserializedFields))
        {
            if (!AreFieldValuesEqual(field.GetValue(original), field.GetValue(copy)))
                return $".{field.Name}";
        }

        foreach (var property in contract.Properties)
        {
            if (property is { Get: not null, IsExtensionData: false } && FindInProperty(contract, property, original, copy) is { } path)
                return $".{property.GetMemberName()}{path}";
        }

        return null;
    }

    [SuppressMessage("Design", "CA1031", Justification = "A getter that throws only on the copy depends on a lost member.")]
    private string? FindInProperty(JsonTypeInfo contract, JsonPropertyInfo property, object original, object copy)
    {
        // A converter determines what it stores of an object, so the object's contract doesn't apply.
        var isRead = property.Set is not null || property.AssociatedParameter is not null;
        if (property.CustomConverter is not null && (isRead || !property.PropertyType.IsValueType))
            return null;

        // This check uses reflection, so it's omitted for ordinary properties.
        var mayBeIgnored = !isRead || property.ShouldSerialize is not null;
        if (mayBeIgnored && property.IsIgnored())
            return null;

        var value = property.Get!(original);
        object? copiedValue;
        try
        {
            copiedValue = property.Get(copy);
        }
        catch (Exception)
        {
            return Itself;
        }

        var path = Find(value, copiedValue, property.PropertyType);
        if (path is null || isRead)
            return path;

        // A property such as an age depends on the clock, and is different each time.
        var isVolatile = new LostMemberFinder(options).Find(value, property.Get(original), property.PropertyType) is not null;
        return isVolatile || IsMarkerCollection(property.PropertyType) || IsRecalculated(contract, property, copy) ? null : path;
    }

    // The items of such a collection, typically an entity's pending domain events, declare no data to store.
    private bool IsMarkerCollection(Type type) =>
        options.GetTypeInfo(type) is { Kind: JsonTypeInfoKind.Enumerable, ElementType: { IsInterface: true } elementType }
        && options.GetTypeInfo(elementType) is { Kind: JsonTypeInfoKind.Object, Properties.Count: 0, PolymorphismOptions: null };

    private string? FindInDictionary(IDictionary original, IDictionary copy, Type valueType)
    {
        if (original.Count != copy.Count)
            return Itself;

        // The path omits the key, because it's application data, and the error might be logged.
        foreach (DictionaryEntry entry in original)
        {
            var path = copy.Contains(entry.Key) ? Prepend("[]", Find(entry.Value, copy[entry.Key], valueType)) : Itself;
            if (path is not null)
                return path;
        }

        return null;
    }

    private string? FindInSequence(IEnumerable original, IEnumerable copy, Type elementType)
    {
        List<object?> items = [.. original.Cast<object?>()];
        List<object?> copies = [.. copy.Cast<object?>()];
        if (items.Count != copies.Count)
            return Itself;

        var path = FindInItems(items, copies, elementType);
        if (path is null || !IsUnordered(original))
            return path;

        return new LostMemberFinder(options).FindInItems(Sort(items), Sort(copies), elementType);

        IEnumerable<object?> Sort(List<object?> values) => values.OrderBy(value => ToJson(value, elementType), StringComparer.Ordinal);
    }

    private string? FindInItems(IEnumerable<object?> items, IEnumerable<object?> copies, Type elementType) =>
        items.Zip(copies, (item, copy) => Prepend("[]", Find(item, copy, elementType))).FirstOrDefault(static path => path is not null);

    private string ToJson(object? value, Type type) => JsonSerializer.Serialize(value, options.GetTypeInfo(type));
}
