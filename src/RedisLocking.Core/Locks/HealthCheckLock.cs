using System.Security.Cryptography;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Defines the lock that the health check of this process acquires. Metrics and traces exclude it, so an idle application reports no
/// acquisitions.
/// </summary>
internal static class HealthCheckLock
{
    private const int RandomDigits = 16;

    public static readonly LockName Name = $"health-check:{RandomNumberGenerator.GetHexString(RandomDigits, lowercase: true)}";
}
