using System.Security.Cryptography;

namespace RedisLocking.Core.Locks;

/// <summary>The lock that the health check of this process takes. Metrics and traces leave it out, so an idle application shows no grants.</summary>
internal static class HealthCheckLock
{
    public static readonly LockName Name = $"health-check:{RandomNumberGenerator.GetHexString(16, lowercase: true)}";
}
