using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Determines how the handler receives a value from its JSON body, using the application's converters.</summary>
/// <param name="options">The JSON options that model binding uses.</param>
/// <param name="isOtherSerializer">Whether model binding uses another serializer, whose converters and property names aren't in these options.</param>
internal sealed class JsonBindings(JsonSerializerOptions options, bool isOtherSerializer)
{
    // Use a copy, because using the application's options would make them read-only.
    private readonly JsonSerializerOptions _json = new(options);

    public HandlerValue Find(HandlerInput body, string path)
    {
        try
        {
            return Find(body, path.Split('.'), owner: null);
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException)
        {
            return HandlerValue.Unknown;
        }
    }

    private static bool IsSerializerIndependent(Type type) =>
        type == typeof(Guid) || (!type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal);

    // The lenient parser covers settings that aren't in the options, such as the number handling of a property.
    private static object? Parse(RawValue sent, JsonTypeInfo contract, Func<RawValue, object?>? lenient)
    {
        try
        {
            return JsonSerializer.Deserialize(sent.IsJsonLiteral ? sent.Text : $"\"{JsonEncodedText.Encode(sent.Text)}\"", contract);
        }
        catch (JsonException)
        {
            return lenient?.Invoke(sent);
        }
    }

    private HandlerValue Find(HandlerInput input, string[] names, JsonPropertyInfo? owner)
    {
        if (names is not [var name, .. var rest])
        {
            return FindElementType(input, owner) is { } elementType
                ? DescribeValue(input.ForAllElements(elementType), property: null)
                : DescribeValue(input, owner);
        }

        var contract = _json.GetTypeInfo(Nullable.GetUnderlyingType(input.Type) ?? input.Type);
        if (owner?.CustomConverter is not null || contract.Kind is JsonTypeInfoKind.None)
            return HandlerValue.Unknown;
        if (contract is { Kind: JsonTypeInfoKind.Dictionary, ElementType: { } element })
            return Find(input.ForNestedValue(element, entries => (entries as IDictionary)?[name]), rest, owner: null);

        var derived = contract.PolymorphismOptions?.DerivedTypes.Select(item => _json.GetTypeInfo(item.DerivedType)) ?? [];
        var properties = derived.Prepend(contract).SelectMany(static item => item.Properties).ToList();
        var comparison = _json.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        var named = properties.FindAll(item => item.Name.Equals(name, comparison));
        if (named is [var property, ..])
            return Find(input.ForNestedValue(property.PropertyType, model => GetValue(model, named)), rest, property);

        var mayHaveUnknownProperties = isOtherSerializer || properties.Exists(static item => item.IsExtensionData);
        return mayHaveUnknownProperties ? HandlerValue.Unknown : HandlerValue.Unknown with { Binding = Binding.NotInModel };

        // Multiple derived types can declare a property with the same name.
        static object? GetValue(object model, List<JsonPropertyInfo> named)
        {
            foreach (var property in named)
            {
                if (property.DeclaringType.IsInstanceOfType(model))
                    return property.Get?.Invoke(model);
            }

            return null;
        }
    }

    private Type? FindElementType(HandlerInput input, JsonPropertyInfo? property)
    {
        var mayBeList = property?.CustomConverter is null && input.Type.IsAssignableTo(typeof(IEnumerable));
        return mayBeList && _json.GetTypeInfo(input.Type) is { Kind: JsonTypeInfoKind.Enumerable } list ? list.ElementType : null;
    }

    private HandlerValue DescribeValue(HandlerInput input, JsonPropertyInfo? property)
    {
        var type = Nullable.GetUnderlyingType(input.Type) ?? input.Type;
        var json = property?.CustomConverter is null ? _json : new JsonSerializerOptions(_json);
        if (property?.CustomConverter is { } converter)
            json.Converters.Insert(0, converter);

        var contract = json.GetTypeInfo(input.Type);
        var lenient = TextParsers.Find(type);
        var isPlainString = type == typeof(string) && contract.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;
        Func<RawValue, object?>? parse = isOtherSerializer ? lenient : sent => Parse(sent, contract, lenient);
        var binding = isPlainString ? Binding.Verbatim : Binding.Create(type, parse);
        var isPredictable = binding == Binding.Verbatim || !isOtherSerializer || IsSerializerIndependent(type);
        BoundInput[] bound = binding is null || input.Read is null ? [] : [new BoundInput(input, binding, keys: [])];
        return new HandlerValue(isPredictable ? binding : null, Locations: [], bound);
    }
}
