using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Values;

/// <summary>
/// Reads the value of a placeholder from a JSON body in the same way as model binding. It uses the same case sensitivity. If a property occurs twice,
/// the last occurrence is used, even if it's an object.
/// </summary>
internal sealed class JsonValueReader
{
    private readonly LockPlaceholder _placeholder;
    private readonly string[] _names;
    private readonly bool _ignoresCase;
    private readonly JsonReaderOptions _options;

    public JsonValueReader(LockPlaceholder placeholder, JsonSerializerOptions json)
    {
        _placeholder = placeholder;
        _names = placeholder.Path.Split('.');
        _ignoresCase = json.PropertyNameCaseInsensitive;
        _options = new JsonReaderOptions
        {
            AllowTrailingCommas = json.AllowTrailingCommas,
            CommentHandling = json.ReadCommentHandling,
            MaxDepth = json.MaxDepth,
        };
    }

    /// <summary>Reads the scalar at the placeholder's path. Returns null if it's missing or null.</summary>
    /// <exception cref="InvalidRequestException">The body is not JSON.</exception>
    /// <exception cref="LockTemplateValueException">The value is an array or an object.</exception>
    public RawValue? Read(ReadOnlySpan<byte> body)
    {
        try
        {
            var reader = ReadFirstToken(body);
            var root = reader; // The reader is a struct, so this copy stays at the first token.
            while (reader.Read())
            {
                // Read to the end, because model binding also rejects JSON that has an error after the value.
            }

            return TryMoveToValue(ref root) ? ReadScalar(ref root) : null;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The reader throws InvalidOperationException for invalid UTF-8 and for an unpaired surrogate.
            throw new InvalidRequestException(StatusCodes.Status400BadRequest, "The body is not valid JSON.");
        }
    }

    /// <summary>Reads the non-null elements of the array at the placeholder's path. Returns none unless it's a valid array of scalars.</summary>
    public List<RawValue> ReadElements(ReadOnlySpan<byte> body)
    {
        try
        {
            var reader = ReadFirstToken(body);
            var isFound = TryMoveToValue(ref reader);
            if (!isFound || reader.TokenType != JsonTokenType.StartArray)
                return [];

            List<RawValue> elements = [];
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                if (ReadScalar(ref reader) is { } element)
                    elements.Add(element);
            }

            return elements;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or LockTemplateValueException)
        {
            return [];
        }
    }

    private Utf8JsonReader ReadFirstToken(ReadOnlySpan<byte> body)
    {
        if (body.StartsWith(Encoding.UTF8.Preamble))
            body = body[Encoding.UTF8.Preamble.Length..];

        var reader = new Utf8JsonReader(body, _options);
        reader.Read();
        return reader;
    }

    private bool TryMoveToValue(ref Utf8JsonReader reader)
    {
        foreach (var name in _names)
        {
            if (reader.TokenType == JsonTokenType.Null)
                return false;
            if (reader.TokenType != JsonTokenType.StartObject)
                throw new LockTemplateValueException(_placeholder, "is not inside an object");
            if (!TryMoveToLastProperty(ref reader, name))
                return false;
        }

        return true;
    }

    private RawValue? ReadScalar(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.String => new RawValue(reader.GetString()!, CultureInfo.InvariantCulture),
        JsonTokenType.Number => CreateLiteral(FormatNumber(ref reader)),
        JsonTokenType.True => CreateLiteral("true"),
        JsonTokenType.False => CreateLiteral("false"),
        JsonTokenType.Null => null,
        _ => throw new LockTemplateValueException(_placeholder, "is an array or an object"),
    };

    // Moves from the start of an object to the value of its last property with that name.
    private bool TryMoveToLastProperty(ref Utf8JsonReader reader, string name)
    {
        var last = default(Utf8JsonReader);
        var isFound = false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var isMatch = HasName(ref reader, name);
            reader.Read();
            if (isMatch)
            {
                last = reader;
                isFound = true;
            }

            reader.Skip();
        }

        reader = last;
        return isFound;
    }

    private bool HasName(ref Utf8JsonReader reader, string name) =>
        reader.ValueTextEquals(name) || (_ignoresCase && string.Equals(reader.GetString(), name, StringComparison.OrdinalIgnoreCase));

    private static RawValue CreateLiteral(string text) => new(text, CultureInfo.InvariantCulture, IsJsonLiteral: true);

    // A handler receives the same number for 5, 5.0, and 5e0, so they must produce the same lock name.
    private static string FormatNumber(ref Utf8JsonReader reader)
    {
        if (reader.TryGetDecimal(out var exact))
        {
            // G29 omits trailing zeros. A negative zero is replaced, because it's the same number.
            var normalized = exact == 0 ? 0 : exact;
            return normalized.ToString("G29", CultureInfo.InvariantCulture);
        }

        return reader.TryGetDouble(out var large) && double.IsFinite(large)
            ? large.ToString("R", CultureInfo.InvariantCulture)
            : Encoding.UTF8.GetString(reader.ValueSpan);
    }
}
