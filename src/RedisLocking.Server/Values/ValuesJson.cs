using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Values;

/// <summary>Provides the JSON serialization metadata for listings of values.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, NumberHandling = JsonNumberHandling.Strict)]
[JsonSerializable(typeof(ValuePageAnswer))]
internal sealed partial class ValuesJson : JsonSerializerContext;
