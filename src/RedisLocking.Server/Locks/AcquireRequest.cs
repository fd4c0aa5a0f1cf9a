using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Locks;

/// <summary>The options for acquiring a lock. If the request has no body, all options have their default values.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AcquireRequest
{
    /// <summary>The format of durations in the OpenAPI document. The service also accepts some other common formats.</summary>
    public const string DurationPattern = "^[0-9]*[.]?[0-9]+(ms|s|m|h)$";

    public static readonly AcquireRequest Default = new();

    /// <summary>
    /// How long the lease is valid after it's acquired or renewed, from 100ms to 24h. Default: 30s, unless the service is configured otherwise.
    /// </summary>
    /// <example>"30s"</example>
    [RegularExpression(DurationPattern)]
    public string? Ttl { get; init; }

    /// <summary>How long to wait while another caller holds the lock. The maximum is 60s, unless the service is configured otherwise. Default: 0s.</summary>
    /// <example>"10s"</example>
    [RegularExpression(DurationPattern)]
    public string? Wait { get; init; }

    /// <summary>How long the lock remains held after it's acquired, even if the lease is released sooner. The maximum is 24h. Default: 0s.</summary>
    /// <example>"5s"</example>
    [RegularExpression(DurationPattern)]
    public string? MinHold { get; init; }

    /// <summary>A label that identifies the holder to operators, such as the name of the job. Default: none.</summary>
    /// <example>"job-7"</example>
    [StringLength(128, MinimumLength = 1)]
    public string? Owner { get; init; }

    /// <summary>The lock mode: exclusive for a mutex, or read or write for a reader-writer lock. Default: exclusive.</summary>
    [AllowedValues("exclusive", "read", "write")]
    public string? Mode { get; init; }

    /// <summary>The maximum number of concurrent holders. It makes the lock a semaphore, and can't be combined with mode.</summary>
    [Range(1, ILockProvider.MaxPermits)]
    public int? Permits { get; init; }
}
