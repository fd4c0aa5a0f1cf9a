using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Locks;

/// <summary>Provides the JSON serialization metadata for locks. Duplicate properties in a request are rejected.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, AllowDuplicateProperties = false, NumberHandling = JsonNumberHandling.Strict)]
[JsonSerializable(typeof(AcquireRequest))]
[JsonSerializable(typeof(LockAnswer))]
[JsonSerializable(typeof(LockPageAnswer))]
[JsonSerializable(typeof(ForcedAnswer))]
[JsonSerializable(typeof(OverviewAnswer))]
[JsonSerializable(typeof(WaitsAnswer))]
[JsonSerializable(typeof(string[]))]
internal sealed partial class LocksJson : JsonSerializerContext;
