using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking;

/// <summary>
/// Writes a <see cref="FencingToken"/> as a JSON number, and reads it from a number or a string of digits. This type is public so that
/// source-generated JSON contexts can use it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FencingTokenJsonConverter : JsonConverter<FencingToken>
{
    /// <inheritdoc/>
    public override FencingToken Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.TokenType switch
    {
        JsonTokenType.Number when reader.TryGetInt64(out var value) && value >= 1 => new FencingToken(value),
        JsonTokenType.String when FencingToken.TryParse(reader.GetString(), provider: null, out var token) => token,
        _ => throw new JsonException("A fencing token must be a positive integer."),
    };

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, FencingToken value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Value);
}
