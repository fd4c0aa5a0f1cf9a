using System.Text.Json.Serialization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Values;
using RedisLocking.Jobs;

namespace RedisLocking.Cli.Service;

/// <summary>The body of an acquire or a campaign. Durations are texts such as <c>30s</c>.</summary>
internal sealed record AcquireBody(string Ttl, string Wait, string Owner, string? Mode, int? Permits, string? Value, string? MinHold)
{
    public static AcquireBody Of(LockRequest request, TimeSpan wait) => new(
        DurationText.Format(request.Ttl),
        DurationText.Format(wait),
        request.Owner,
        request.Kind switch { RequestKind.Read => "read", RequestKind.Write => "write", _ => null },
        request.Kind == RequestKind.Permit ? request.Permits : null,
        request.Value,
        request.MinHold > TimeSpan.Zero ? DurationText.Format(request.MinHold) : null);
}

/// <summary>A granted lease.</summary>
internal sealed record GrantedBody(string Lease, string Name, long Token, double ExpiresIn);

/// <summary>What every answer about one lock has, and the handle if it is a grant.</summary>
internal sealed record NamedBody(string? Name, string? Lease);

/// <summary>The body of a step of a job. Each step has only its own members.</summary>
internal sealed record JobStepBody(DateTimeOffset? Occurrence = null, int? MaxAttempts = null, int? Attempt = null);

/// <summary>The attempt that has begun, or why none has.</summary>
internal sealed record JobStartBody(int? Attempt, string? Outcome);

/// <summary>A page of locks.</summary>
internal sealed record LocksBody(IReadOnlyList<LockSeen> Locks, string? Next);

/// <summary>The list of waits.</summary>
internal sealed record WaitsBody(IReadOnlyList<WaitSeen> Waits);

/// <summary>Problem details (RFC 9457). <c>MaxWait</c> is the limit in seconds, if the service refuses a wait.</summary>
internal sealed record ProblemBody(string? Type, string? Title, string? Detail, double? MaxWait = null)
{
    private const string Prefix = "urn:redislocking:problem:";

    /// <summary>The code of a problem of the lock service. Empty for other problems.</summary>
    [JsonIgnore]
    public string Code => Type?.StartsWith(Prefix, StringComparison.Ordinal) == true ? Type[Prefix.Length..] : "";

    [JsonIgnore]
    public string Text => Detail ?? Title ?? "it does not say why";
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(AcquireBody))]
[JsonSerializable(typeof(GrantedBody))]
[JsonSerializable(typeof(NamedBody))]
[JsonSerializable(typeof(LeaseSeen))]
[JsonSerializable(typeof(LockSeen))]
[JsonSerializable(typeof(LocksBody))]
[JsonSerializable(typeof(WaitsBody))]
[JsonSerializable(typeof(LockBroken))]
[JsonSerializable(typeof(EventSeen))]
[JsonSerializable(typeof(JobStatus))]
[JsonSerializable(typeof(JobStepBody))]
[JsonSerializable(typeof(JobStartBody))]
[JsonSerializable(typeof(ProblemBody))]
internal sealed partial class ServiceJson : JsonSerializerContext;
