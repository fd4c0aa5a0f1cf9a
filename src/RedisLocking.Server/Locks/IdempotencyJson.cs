using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Locks;

/// <summary>Provides the JSON serialization metadata for idempotency records.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IdempotentAcquireHandler.Record))]
internal sealed partial class IdempotencyJson : JsonSerializerContext;
