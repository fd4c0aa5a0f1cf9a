using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Events;

/// <summary>Provides the JSON serialization metadata for events and for the messages between service instances.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(LockEvent))]
[JsonSerializable(typeof(HistoryAnswer))]
[JsonSerializable(typeof(List<LockEvent>))]
internal sealed partial class EventsJson : JsonSerializerContext;
