using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Locks;

/// <summary>How to take a lock. Without a body, everything has its default.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AcquireRequest
{
    /// <summary>The form of durations in the OpenAPI document. The service also accepts some other forms that people type.</summary>
    public const string DurationPattern = "^[0-9]*[.]?[0-9]+(ms|s|m|h)$";

    public static readonly AcquireRequest Nothing = new();

    /// <summary>How long the lease lasts from its grant and from each renewal: 100ms to 24h. Default: 30s, unless the service is configured otherwise.</summary>
    /// <example>"30s"</example>
    [RegularExpression(DurationPattern)]
    public string? Ttl { get; init; }

    /// <summary>How long to wait while somebody else holds the lock, at most 60s unless the service is configured otherwise. Default: 0s.</summary>
    /// <example>"10s"</example>
    [RegularExpression(DurationPattern)]
    public string? Wait { get; init; }

    /// <summary>How long the lock stays taken after its grant, even if the lease is released sooner: up to 24h. Default: 0s.</summary>
    /// <example>"5s"</example>
    [RegularExpression(DurationPattern)]
    public string? MinHold { get; init; }

    /// <summary>A label for people who look at the lock, such as the name of the job. Default: none.</summary>
    /// <example>"job-7"</example>
    [StringLength(128, MinimumLength = 1)]
    public string? Owner { get; init; }

    /// <summary>A mutex, or a reader or writer of a readers-writer lock. Default: exclusive, a mutex.</summary>
    [AllowedValues("exclusive", "read", "write")]
    public string? Mode { get; init; }

    /// <summary>How many may hold the lock at the same time. This makes it a semaphore, which has no mode.</summary>
    [Range(1, ILockProvider.MaxPermits)]
    public int? Permits { get; init; }
}
