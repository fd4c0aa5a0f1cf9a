using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Status;

/// <summary>Provides the JSON serialization metadata for the description of the service.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ServiceAnswer))]
internal sealed partial class StatusJson : JsonSerializerContext;
