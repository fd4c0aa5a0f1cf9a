using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Determines how the handler receives a value from its JSON body, using the application's converters.</summary>
/// <param name="options">The JSON options that model binding uses.</param>
/// <param name="isOtherSerializer">Whether model binding uses another serializer, whose converters and property names aren't in these options.</param>
internal sealed class JsonBindings(JsonSerializerOptions options, bool isOtherSerializer)
{
    // Copy the application's options, because a JsonSerializerOptions instance becomes read-only when it's first used.
    private readonly JsonSerializerOptions _json = new(options);

    /// <summary>Determines how the handler receives the value at a path such as <c>user.email</c>.</summary>
    public HandlerValue Find(HandlerInput body, string path)
    {
        try
        {
            return Find(body, path.Split('.'), inputProperty: null);
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException)
        {
            return HandlerValue.Unknown; // System.Text.Json has no valid contract for a type on the path.
        }
    }

    /// <summary>Returns the path of the JSON value that is spelled like <paramref name="path"/>, or null if none is known.</summary>
    public string? CorrectPath(HandlerInput body, string path)
    {
        if (isOtherSerializer)
            return null;

        try
        {
            var corrected = PlaceholderCorrection.FindPath(body.Type, path, GetDeserializedProperties, type => !IsObject(type));
            return corrected is not null && Find(body, corrected).Binding is { } binding && binding != Binding.NotInModel ? corrected : null;
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException)
        {
            return null; // System.Text.Json has no valid contract for a type on the path.
        }

        bool IsObject(Type type) => _json.GetTypeInfo(type).Kind is JsonTypeInfoKind.Object;
    }

    // Every serializer reads a GUID or a number in the same way.
    private static bool IsSerializerIndependent(Type type) =>
        type == typeof(Guid) || (!type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal);

    // Parses a raw value with System.Text.Json, and falls back to the lenient text parser. The fallback covers settings that aren't in the options,
    // such as the number handling of a property.
    private static object? Parse(RawValue sent, JsonTypeInfo contract, Func<RawValue, object?>? lenient)
    {
        try
        {
            var json = sent.IsJsonLiteral ? sent.Text : $"\"{JsonEncodedText.Encode(sent.Text)}\"";
            return JsonSerializer.Deserialize(json, contract);
        }
        catch (JsonException)
        {
            return lenient?.Invoke(sent);
        }
    }

    // Multiple derived types can declare a property with the same name, so the type of the model selects one.
    private static object? ReadProperty(object model, List<JsonPropertyInfo> candidates)
    {
        foreach (var property in candidates)
        {
            if (property.DeclaringType.IsInstanceOfType(model))
                return property.Get is { } get ? get(model) : ReadIgnoredProperty(model, property);
        }

        return null;
    }

    // The contract has no getter for a property with [JsonIgnore], but the handler can read it.
    private static object? ReadIgnoredProperty(object model, JsonPropertyInfo property) =>
        property.AttributeProvider is PropertyInfo { CanRead: true } readable ? readable.GetValue(model) : null;

    private static bool IsDeserialized(JsonPropertyInfo property) =>
        property.Set is not null || (property.Get is not null && property.AssociatedParameter is not null);

    /// <summary>Follows a path from an input, one name per recursive call.</summary>
    /// <param name="input">The value that the path has reached.</param>
    /// <param name="names">The names that remain in the path.</param>
    /// <param name="inputProperty">The property that contains <paramref name="input"/>. Null for the body and for a dictionary entry.</param>
    private HandlerValue Find(HandlerInput input, string[] names, JsonPropertyInfo? inputProperty)
    {
        if (names is not [var name, .. var remainingNames])
        {
            return FindElementType(input, inputProperty) is { } elementType
                ? DescribeValue(input.ForAllElements(elementType), property: null)
                : DescribeValue(input, inputProperty);
        }

        // The properties of a value with a custom converter are unknown.
        var contract = _json.GetTypeInfo(Nullable.GetUnderlyingType(input.Type) ?? input.Type);
        if (inputProperty?.CustomConverter is not null || contract.Kind is JsonTypeInfoKind.None)
            return HandlerValue.Unknown;

        if (contract is { Kind: JsonTypeInfoKind.Dictionary, ElementType: { } entryType })
        {
            if (name.Equals(nameof(IDictionary.Keys), StringComparison.OrdinalIgnoreCase))
                return HandlerValue.Unreadable;

            var entryInput = input.ForNestedValue(name, entryType, dictionary => (dictionary as IDictionary)?[name]);
            return Find(entryInput, remainingNames, inputProperty: null);
        }

        var properties = GetPropertiesIncludingDerived(contract);
        var comparison = _json.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        var candidates = properties.FindAll(candidate => candidate.Name.Equals(name, comparison));
        if (candidates is [var property, ..])
        {
            var propertyInput = input.ForNestedValue(property.Name, property.PropertyType, model => ReadProperty(model, candidates));
            return Find(propertyInput, remainingNames, property);
        }

        var mayHaveUnknownProperties = isOtherSerializer || properties.Exists(static candidate => candidate.IsExtensionData);
        if (mayHaveUnknownProperties)
            return HandlerValue.Unknown;

        return contract.Kind is JsonTypeInfoKind.Enumerable ? HandlerValue.Unreadable : HandlerValue.Unknown with { Binding = Binding.NotInModel };
    }

    // Omits the properties that never receive a value from the JSON, such as those with [JsonIgnore].
    private IEnumerable<(string Name, Type Type)> GetDeserializedProperties(Type type) =>
        from property in GetPropertiesIncludingDerived(_json.GetTypeInfo(type))
        where IsDeserialized(property)
        select (property.Name, Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType);

    private List<JsonPropertyInfo> GetPropertiesIncludingDerived(JsonTypeInfo contract)
    {
        var derivedContracts = contract.PolymorphismOptions?.DerivedTypes.Select(derived => _json.GetTypeInfo(derived.DerivedType)) ?? [];
        return derivedContracts.Prepend(contract).SelectMany(static type => type.Properties).ToList();
    }

    private Type? FindElementType(HandlerInput input, JsonPropertyInfo? property)
    {
        var mayBeList = property?.CustomConverter is null && input.Type.IsAssignableTo(typeof(IEnumerable));
        return mayBeList && _json.GetTypeInfo(input.Type) is { Kind: JsonTypeInfoKind.Enumerable } list ? list.ElementType : null;
    }

    private HandlerValue DescribeValue(HandlerInput input, JsonPropertyInfo? property)
    {
        var type = Nullable.GetUnderlyingType(input.Type) ?? input.Type;
        var contract = GetContract(input.Type, property);
        var lenient = TextParsers.Find(type);
        var isPlainString = type == typeof(string) && contract.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;
        Func<RawValue, object?>? parse = isOtherSerializer ? lenient : sent => Parse(sent, contract, lenient);
        var binding = isPlainString ? Binding.Verbatim : Binding.Create(type, parse);

        // If the bound value has no text, only the raw request could provide it, which isn't possible for a list or a computed property.
        var hasText = binding is not null && !ValueText.IsTuple(type);
        var isComputed = property is not null && !IsDeserialized(property);
        var needsBoundValue = (input.IsList || isComputed) && !isOtherSerializer;
        if (!hasText && needsBoundValue)
            return HandlerValue.Unreadable;

        // If model binding uses another serializer, its result can be predicted only for plain strings, GUIDs, and numbers.
        var isPredictable = binding == Binding.Verbatim || !isOtherSerializer || IsSerializerIndependent(type);
        BoundInput[] bound = binding is null || input.Read is null ? [] : [new BoundInput(input, binding, keys: [])];
        return new HandlerValue(isPredictable ? binding : null, Locations: [], bound) { NeedsBoundValue = needsBoundValue };
    }

    // The converter of a property takes precedence over the converters in the options.
    private JsonTypeInfo GetContract(Type type, JsonPropertyInfo? property)
    {
        if (property?.CustomConverter is not { } converter)
            return _json.GetTypeInfo(type);

        var withConverter = new JsonSerializerOptions(_json);
        withConverter.Converters.Insert(0, converter);
        return withConverter.GetTypeInfo(type);
    }
}
