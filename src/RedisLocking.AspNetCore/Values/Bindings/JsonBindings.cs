using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Finds how the handler gets a value of its JSON body, with the application's own converters.</summary>
internal static class JsonBindings
{
    /// <summary>Returns null if the type of the body does not show it.</summary>
    public static Binding? Find(Type body, string path, JsonSerializerOptions json)
    {
        try
        {
            // Reading with options freezes them, which is the application's to do.
            return Find(body, path.Split('.'), new JsonSerializerOptions(json), owner: null);
        }
        catch (Exception unknown) when (unknown is NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    private static Binding? Find(Type type, string[] names, JsonSerializerOptions json, JsonPropertyInfo? owner)
    {
        if (names is not [var name, .. var rest])
            return Binding.Of(type, value => ParserOf(value, With(owner, json).GetTypeInfo(type)));
        if (owner?.CustomConverter is not null)
            return null;

        var contract = json.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type);
        if (contract is { Kind: JsonTypeInfoKind.Dictionary, ElementType: { } element })
            return Find(element, rest, json, owner: null);

        var derived = contract.PolymorphismOptions?.DerivedTypes.Select(one => json.GetTypeInfo(one.DerivedType)) ?? [];
        var properties = derived.Prepend(contract).SelectMany(static one => one.Properties).ToList();
        var property = properties.Find(one => one.Name == name) ?? properties.Find(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        return property is null ? null : Find(property.PropertyType, rest, json, property);
    }

    private static JsonSerializerOptions With(JsonPropertyInfo? property, JsonSerializerOptions json)
    {
        if (property?.CustomConverter is not { } converter)
            return json;

        var withConverter = new JsonSerializerOptions(json);
        withConverter.Converters.Insert(0, converter);
        return withConverter;
    }

    // The second parser is for what these options do not show: number handling on a property, or another serializer.
    private static Func<SentText, object?> ParserOf(Type value, JsonTypeInfo contract)
    {
        var lenient = TextParsers.Find(value);
        return sent =>
        {
            try
            {
                return JsonSerializer.Deserialize(sent.IsJsonLiteral ? sent.Text : $"\"{JsonEncodedText.Encode(sent.Text)}\"", contract);
            }
            catch (JsonException)
            {
                return lenient?.Invoke(sent);
            }
        };
    }
}
