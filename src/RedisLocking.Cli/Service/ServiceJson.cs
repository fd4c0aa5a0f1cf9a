using System.Text.Json.Serialization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Values;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Service;

/// <summary>Represents the body of an acquire or campaign request. Durations are strings such as <c>30s</c>.</summary>
internal sealed record AcquireBody(string Ttl, string Wait, string Owner, string? Mode, int? Permits, string? Value, string? MinHold)
{
    public static AcquireBody From(LockRequest request, TimeSpan wait) => new(
        DurationText.Format(request.Ttl),
        DurationText.Format(wait),
        request.Owner,
        request.Kind switch { RequestKind.Read => "read", RequestKind.Write => "write", _ => null },
        request.Kind == RequestKind.Permit ? request.Permits : null,
        request.Value,
        request.MinHold > TimeSpan.Zero ? DurationText.Format(request.MinHold) : null);
}

/// <summary>Represents the response for an acquired lease.</summary>
internal sealed record GrantedBody(string Lease, string Name, long Token, double ExpiresIn);

/// <summary>Represents the name that every successful response about one lock contains, and the handle if a lease was acquired.</summary>
internal sealed record NamedBody(string? Name, string? Lease);

/// <summary>Represents the body of a job operation. Each operation sets only the properties that it needs.</summary>
internal sealed record JobStepBody(DateTimeOffset? Occurrence = null, int? MaxAttempts = null, int? Attempt = null, int? Attempts = null);

/// <summary>Represents the attempt that was started, or the reason why none was started.</summary>
internal sealed record JobStartBody(int? Attempt, string? Outcome);

/// <summary>Represents a page of locks.</summary>
internal sealed record LocksBody(IReadOnlyList<LockView> Locks, string? Next);

/// <summary>Represents the list of waits.</summary>
internal sealed record WaitsBody(IReadOnlyList<WaitView> Waits);

/// <summary>Represents problem details (RFC 9457). If the service rejects a wait, <c>MaxWait</c> is its limit in seconds.</summary>
internal sealed record ProblemBody(string? Type, string? Title, string? Detail, double? MaxWait = null)
{
    private const string Prefix = "urn:redislocking:problem:";

    /// <summary>Gets the code of a lock service problem, or an empty string for other problems.</summary>
    [JsonIgnore]
    public string Code => Type?.StartsWith(Prefix, StringComparison.Ordinal) == true ? Type[Prefix.Length..] : "";

    [JsonIgnore]
    public string Text => Detail ?? Title ?? "no details were provided";
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    Converters = [typeof(JsonStringEnumConverter<RequestedRunState>)])]
[JsonSerializable(typeof(AcquireBody))]
[JsonSerializable(typeof(GrantedBody))]
[JsonSerializable(typeof(NamedBody))]
[JsonSerializable(typeof(LeaseView))]
[JsonSerializable(typeof(LockView))]
[JsonSerializable(typeof(LocksBody))]
[JsonSerializable(typeof(WaitsBody))]
[JsonSerializable(typeof(BreakResult))]
[JsonSerializable(typeof(EventView))]
[JsonSerializable(typeof(JobStatus))]
[JsonSerializable(typeof(JobPageView))]
[JsonSerializable(typeof(JobStepBody))]
[JsonSerializable(typeof(JobStartBody))]
[JsonSerializable(typeof(ProblemBody))]
internal sealed partial class ServiceJson : JsonSerializerContext;
