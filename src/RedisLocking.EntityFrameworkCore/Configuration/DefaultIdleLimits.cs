using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>Determines how long a transaction under a lock can be idle if <see cref="DbContextFencingOptions.IdleLimit"/> isn't set.</summary>
internal static class DefaultIdleLimits
{
    // This outlasts the default timeout of HttpClient, which is 100 seconds.
    private static readonly TimeSpan MinForHandler = TimeSpan.FromMinutes(2);

    /// <summary>Returns how long a holder must be idle to count as paused. That's also the limit between the token check and the commit.</summary>
    public static TimeSpan GetPauseThreshold(ILockLease lease)
    {
        if (lease.Ttl is not { } ttl)
            return LeaseOptions.DefaultTtl;

        // A limit below one second would terminate the transactions of a process that is merely busy.
        return TimeSpan.FromTicks(Math.Clamp(ttl.Ticks, TimeSpan.TicksPerSecond, LeaseOptions.MaxTtl.Ticks));
    }

    /// <summary>Returns the limit that applies while the handler of an endpoint or message runs.</summary>
    /// <returns>
    /// The limit, or null for a message that a job, a leader or <c>RunWithFenceAsync</c> has sent. Such work can wait for long in a transaction, as an outbox
    /// batch does.
    /// </returns>
    public static TimeSpan? FindForHandler(IEnumerable<ILockLease> leases)
    {
        var isBackgroundWork = RunningRequest.Find(static request => request.Kind is RequestKind.Work or RequestKind.Job) is not null;
        return isBackgroundWork ? null : leases.Select(GetPauseThreshold).Append(MinForHandler).Max();
    }
}
