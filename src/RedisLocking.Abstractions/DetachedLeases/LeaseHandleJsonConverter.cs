using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking;

/// <summary>
/// Converts a <see cref="LeaseHandle"/> to and from a JSON string. This type is public so that source-generated JSON contexts can use it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LeaseHandleJsonConverter : JsonConverter<LeaseHandle>
{
    /// <inheritdoc/>
    public override LeaseHandle Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var text = reader.TokenType == JsonTokenType.String ? reader.GetString() : null;
        if (!LeaseHandle.TryParse(text, provider: null, out var handle))
            throw new JsonException("A lease handle must be a string of letters, digits, '-' and '_'.");

        return handle;
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, LeaseHandle value, JsonSerializerOptions options) => writer.WriteStringValue(value.Value);
}
