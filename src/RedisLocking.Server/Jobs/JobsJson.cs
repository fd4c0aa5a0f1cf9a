using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Jobs;

/// <summary>Provides the JSON serialization metadata for jobs. Duplicate properties in a request are rejected.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, AllowDuplicateProperties = false, NumberHandling = JsonNumberHandling.Strict)]
[JsonSerializable(typeof(OccurrenceBody))]
[JsonSerializable(typeof(BeginJobBody))]
[JsonSerializable(typeof(CancelJobBody))]
[JsonSerializable(typeof(JobAnswer))]
[JsonSerializable(typeof(JobStartAnswer))]
[JsonSerializable(typeof(RetryJobBody))]
[JsonSerializable(typeof(JobPageResponse))]
[JsonSerializable(typeof(JobRetryResponse))]
[JsonSerializable(typeof(JobRunRequestResponse))]
internal sealed partial class JobsJson : JsonSerializerContext;
