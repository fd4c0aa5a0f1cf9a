using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Unions;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Lists the cases, members, and elements of the types in a JSON body, as System.Text.Json deserializes them.</summary>
/// <remarks>A method throws <see cref="NotSupportedException"/> or <see cref="InvalidOperationException"/> if a type has no valid contract.</remarks>
internal sealed class JsonContracts(JsonSerializerOptions options)
{
    // Copy the application's options, because a JsonSerializerOptions instance becomes read-only when it's first used.
    private readonly JsonSerializerOptions _json = new(options);

    /// <summary>Gets the kind of the contract. It's <see cref="JsonTypeInfoKind.None"/> for a scalar, and for any value with a custom converter.</summary>
    public JsonTypeInfoKind GetKind(JsonDeclaration declaration) =>
        declaration.Property?.CustomConverter is null ? _json.GetTypeInfo(declaration.ValueType).Kind : JsonTypeInfoKind.None;

    /// <summary>Gets the contract that reads the value. The converter of a property takes precedence over the converters in the options.</summary>
    public JsonTypeInfo GetContract(JsonDeclaration declaration)
    {
        if (declaration.Property?.CustomConverter is not { } converter)
            return _json.GetTypeInfo(declaration.Type);

        var withConverter = new JsonSerializerOptions(_json);
        withConverter.Converters.Insert(0, converter);
        return withConverter.GetTypeInfo(declaration.Type);
    }

    /// <summary>Replaces each union with its cases, unless it has a custom converter or <paramref name="stopAt"/> selects it.</summary>
    /// <remarks>The cases come from the contract, because Native AOT removes the metadata that reflection would need.</remarks>
    public List<JsonDeclaration> GetCases(IEnumerable<JsonDeclaration> declarations, Func<Type, bool>? stopAt = null)
    {
        HashSet<Type> visitedUnions = [];
        return [.. declarations.SelectMany(Expand)];

        IEnumerable<JsonDeclaration> Expand(JsonDeclaration declaration)
        {
            var type = declaration.ValueType;
            var hasCases = UnionTypes.IsUnion(type) && GetKind(declaration) is JsonTypeInfoKind.Union && stopAt?.Invoke(type) is not true;
            if (!hasCases)
                return [declaration];

            var isFirstVisit = visitedUnions.Add(type);
            return isFirstVisit ? _json.GetTypeInfo(type).UnionCases.SelectMany(unionCase => Expand(new JsonDeclaration(unionCase.CaseType))) : [];
        }
    }

    /// <summary>Returns the declaration of the elements, or null if the value isn't a list.</summary>
    public JsonDeclaration? FindElement(JsonDeclaration list)
    {
        var isList = list.ValueType.IsAssignableTo(typeof(IEnumerable)) && GetKind(list) is JsonTypeInfoKind.Enumerable;
        return isList ? new JsonDeclaration(_json.GetTypeInfo(list.ValueType).ElementType!) : null;
    }

    /// <summary>Returns the entry of a dictionary, or the matching properties of an object and of its derived types.</summary>
    public IEnumerable<JsonMember> FindMembers(JsonDeclaration owner, string name)
    {
        if (GetKind(owner) is JsonTypeInfoKind.Dictionary)
        {
            var entry = new JsonDeclaration(_json.GetTypeInfo(owner.ValueType).ElementType!);
            return [new JsonMember(owner.ValueType, name, entry, dictionary => (dictionary as IDictionary)?[name])];
        }

        var comparison = _json.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return GetProperties(owner).Where(member => member.Name.Equals(name, comparison));
    }

    /// <summary>Returns the properties of an object, followed by the properties of each derived type.</summary>
    public IEnumerable<JsonMember> GetProperties(JsonDeclaration owner)
    {
        if (GetKind(owner) is not JsonTypeInfoKind.Object)
            return [];

        var contract = _json.GetTypeInfo(owner.ValueType);
        var derivedContracts = contract.PolymorphismOptions?.DerivedTypes.Select(derived => _json.GetTypeInfo(derived.DerivedType)) ?? [];
        return from type in derivedContracts.Prepend(contract)
               from property in type.Properties
               select new JsonMember(type.Type, property.Name, new JsonDeclaration(property.PropertyType, property), CreateReader(property));
    }

    // The contract has no getter for a property with [JsonIgnore], but the handler can read it.
    private static Func<object, object?> CreateReader(JsonPropertyInfo property) =>
        property.Get ?? (model => property.AttributeProvider is PropertyInfo { CanRead: true } readable ? readable.GetValue(model) : null);
}

/// <summary>Represents one declaration of a value in a JSON body. A value has one for each union case or derived type that contains it.</summary>
/// <param name="Type">The declared type.</param>
/// <param name="Property">The property. Null for the body, a union case, a list element, and a dictionary entry.</param>
internal sealed record JsonDeclaration(Type Type, JsonPropertyInfo? Property = null)
{
    /// <summary>Gets the type without <see cref="Nullable"/>.</summary>
    public Type ValueType => Nullable.GetUnderlyingType(Type) ?? Type;

    /// <summary>Gets a value indicating whether this is a property that never receives a value from the JSON, such as a get-only property.</summary>
    public bool IsComputed => Property is { Set: null } and ({ Get: null } or { AssociatedParameter: null });
}

/// <summary>Represents a property or a dictionary entry.</summary>
/// <param name="Owner">The type that has the member, even if it's inherited.</param>
/// <param name="Name">The name in the JSON.</param>
/// <param name="Declaration">The declaration of its value.</param>
/// <param name="Read">Reads the value from an instance of <paramref name="Owner"/>.</param>
internal sealed record JsonMember(Type Owner, string Name, JsonDeclaration Declaration, Func<object, object?> Read);
