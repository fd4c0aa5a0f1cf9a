using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Bodies;

/// <summary>Represents a stored value: UTF-8 JSON that is written to responses unchanged.</summary>
[JsonConverter(typeof(RawJsonConverter))]
internal readonly record struct StoredJson(ReadOnlyMemory<byte> Bytes)
{
    private const int MaxDepth = 64;

    private static readonly JsonDocumentOptions NoDuplicates = new() { AllowDuplicateProperties = false, MaxDepth = MaxDepth };

    /// <summary>Validates a complete request body and returns it without copying.</summary>
    /// <exception cref="ProblemException">The body isn't valid JSON, or some clients couldn't parse it.</exception>
    public static ReadOnlyMemory<byte> Validate(ReadOnlyMemory<byte> body)
    {
        ThrowIfUnreadable(body.Span, "The value");
        try
        {
            // The document isn't used. Parsing it detects duplicate properties, which the previous check doesn't.
            using var document = JsonDocument.Parse(body, NoDuplicates);
        }
        catch (JsonException)
        {
            throw ProblemException.BadRequest("The body must be JSON without duplicate fields.");
        }

        return body.Trim(" \t\r\n"u8);
    }

    /// <summary>Validates and copies a part of a request body.</summary>
    /// <param name="value">The value.</param>
    /// <param name="location">The location of the value in the body, for error messages.</param>
    /// <exception cref="ProblemException">Some clients couldn't parse the value.</exception>
    public static ReadOnlyMemory<byte> Validate(JsonElement value, string location)
    {
        var raw = JsonMarshal.GetRawUtf8Value(value);
        ThrowIfUnreadable(raw, location);
        return raw.ToArray();
    }

    private static void ThrowIfUnreadable(ReadOnlySpan<byte> json, string location)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        try
        {
            while (reader.Read())
            {
                // GetString throws if an escape sequence is half of a surrogate pair.
                var isString = reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName;
                if (isString && reader.ValueIsEscaped)
                    _ = reader.GetString();
            }
        }
        catch (JsonException syntaxError)
        {
            throw ProblemException.BadRequest($"{location} is not valid JSON: {syntaxError.Message}");
        }
        catch (InvalidOperationException)
        {
            throw ProblemException.BadRequest($"{location} contains a string with half of a surrogate pair.");
        }
    }

    internal sealed class RawJsonConverter : JsonConverter<StoredJson>
    {
        public override StoredJson Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException("StoredJson can only be serialized. Request values are read as raw bytes.");

        public override void Write(Utf8JsonWriter writer, StoredJson value, JsonSerializerOptions options) =>
            writer.WriteRawValue(value.Bytes.Span, skipInputValidation: true);
    }
}
