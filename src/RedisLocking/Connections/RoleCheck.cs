using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Detects that the primary has become a replica in a process that only reads. A replica rejects writes, but still serves observers and watches, even
/// if it no longer receives changes. The client itself checks the role only once a minute. This class sends no commands on an idle connection.
/// </summary>
/// <param name="onReplica">Called if a server that the client treats as a primary is a replica.</param>
/// <param name="clock">The clock.</param>
internal sealed class RoleCheck(Action onReplica, MonotonicClock clock)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private long _dueTicks = (clock.Now + Interval).Ticks;

    /// <summary>Queries the role in the background, at most once per <see cref="Interval"/>. Called for each use of the client.</summary>
    public void OnUsed(IConnectionMultiplexer client)
    {
        var now = clock.Now;
        var due = Volatile.Read(ref _dueTicks);
        if (now.Ticks < due)
            return;

        var previous = Interlocked.CompareExchange(ref _dueTicks, (now + Interval).Ticks, due);
        if (previous == due)
            _ = QueryRolesAsync(client);
    }

    private async Task QueryRolesAsync(IConnectionMultiplexer client)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        // Cluster nodes need no check, because a replica in a Cluster also redirects reads.
        foreach (var server in ClientTopology.GetPrimaries(client).Where(static server => server.ServerType == ServerType.Standalone))
        {
            var isPrimary = await ServerQuery.IsPrimaryAsync(server, clock, CancellationToken.None).ConfigureAwait(false);
            if (!isPrimary)
                onReplica();
        }
    }
}
