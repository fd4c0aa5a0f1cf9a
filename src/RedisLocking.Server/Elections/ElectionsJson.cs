using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Elections;

/// <summary>Provides the JSON serialization metadata for elections. Duplicate properties in a request are rejected.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, AllowDuplicateProperties = false, NumberHandling = JsonNumberHandling.Strict)]
[JsonSerializable(typeof(CampaignRequest))]
[JsonSerializable(typeof(ProclaimRequest))]
[JsonSerializable(typeof(LeaderAnswer))]
[JsonSerializable(typeof(VacancyAnswer))]
internal sealed partial class ElectionsJson : JsonSerializerContext;
