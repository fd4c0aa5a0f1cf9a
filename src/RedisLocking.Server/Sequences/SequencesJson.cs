using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Sequences;

/// <summary>Provides the JSON serialization metadata for sequences. Duplicate properties in a request are rejected.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, AllowDuplicateProperties = false, NumberHandling = JsonNumberHandling.Strict)]
[JsonSerializable(typeof(NextBody))]
[JsonSerializable(typeof(SetBody))]
[JsonSerializable(typeof(AddBody))]
[JsonSerializable(typeof(RangeAnswer))]
[JsonSerializable(typeof(SequenceAnswer))]
internal sealed partial class SequencesJson : JsonSerializerContext;
