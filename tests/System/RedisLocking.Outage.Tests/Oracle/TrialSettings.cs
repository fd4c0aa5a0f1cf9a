using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Contains the settings of the application in a <see cref="Trial"/>.</summary>
/// <param name="Endpoint">The address of Redis.</param>
/// <param name="KeyPrefix">The prefix of the lock keys.</param>
/// <param name="HasLongDeadline">Whether <c>OperationDeadline</c> is increased for a busy machine.</param>
/// <param name="HasLongLeases">Whether the TTL and <c>MaxOutage</c> are increased for a busy machine.</param>
internal sealed record TrialSettings(string Endpoint, string KeyPrefix, bool HasLongDeadline, bool HasLongLeases)
{
    public void Apply(RedisLockOptions options)
    {
        options.KeyPrefix = KeyPrefix;
        if (HasLongDeadline)
            options.OperationDeadline = TestTimeouts.ServerCall;
        if (HasLongLeases)
        {
            options.Ttl = TimeSpan.FromMinutes(2);
            options.MaxOutage = TimeSpan.FromMinutes(1);
        }
    }

    public void Apply(RedisStoreOptions options)
    {
        options.KeyPrefix = "store-" + KeyPrefix;
        if (HasLongDeadline)
            options.OperationDeadline = TestTimeouts.ServerCall;
    }
}
