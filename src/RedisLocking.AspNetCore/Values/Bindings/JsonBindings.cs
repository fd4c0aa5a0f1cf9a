using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Finds how the handler gets a value of its JSON body, with the application's own converters.</summary>
/// <param name="options">The options of the binder.</param>
/// <param name="isOtherSerializer">Whether the binder uses another library, whose converters and names these options do not show.</param>
internal sealed class JsonBindings(JsonSerializerOptions options, bool isOtherSerializer)
{
    // Reading with options freezes them, which is the application's to do.
    private readonly JsonSerializerOptions _json = new(options);

    /// <summary>Returns null if the type of the body does not show it.</summary>
    public Binding? Find(Type body, string path)
    {
        try
        {
            return Find(body, path.Split('.'), owner: null);
        }
        catch (Exception unknown) when (unknown is NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    private static bool IsSameEverywhere(Type type) => type == typeof(Guid) || (!type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal);

    // The second parser is for what the options do not show, such as the number handling of a property.
    private static object? Parse(SentText sent, JsonTypeInfo contract, Func<SentText, object?>? lenient)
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

    private Binding? Find(Type type, string[] names, JsonPropertyInfo? owner)
    {
        if (names is not [var name, .. var rest])
            return OfValue(type, owner);

        var contract = _json.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        if (owner?.CustomConverter is not null || contract.Kind is JsonTypeInfoKind.None)
            return null;
        if (contract is { Kind: JsonTypeInfoKind.Dictionary, ElementType: { } element })
            return Find(element, rest, owner: null);

        var derived = contract.PolymorphismOptions?.DerivedTypes.Select(one => _json.GetTypeInfo(one.DerivedType)) ?? [];
        var properties = derived.Prepend(contract).SelectMany(static one => one.Properties).ToList();
        var comparison = _json.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        return properties.Find(one => one.Name.Equals(name, comparison)) is { } property ? Find(property.PropertyType, rest, property)
            : isOtherSerializer || properties.Exists(static one => one.IsExtensionData) ? null
            : Binding.NotInModel;
    }

    private Binding? OfValue(Type declared, JsonPropertyInfo? property)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        var json = property?.CustomConverter is null ? _json : new JsonSerializerOptions(_json);
        if (property?.CustomConverter is { } converter)
            json.Converters.Insert(0, converter);

        var (contract, lenient) = (json.GetTypeInfo(declared), TextParsers.Find(type));
        return type == typeof(string) && contract.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly ? Binding.AsSent
            : isOtherSerializer ? Binding.Of(type, IsSameEverywhere(type) ? lenient : null)
            : Binding.Of(type, sent => Parse(sent, contract, lenient));
    }
}
