using System.Globalization;
using Microsoft.Extensions.Logging;
using RedisLocking.Availability;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>
/// Lets the servers of a quorum vote (grant locks) immediately if they've only been used by another lock library. Otherwise, they would be treated as
/// restarted, and an application that migrates to this library couldn't acquire any lock until the waiting period after a restart (the hold-off) is over.
/// </summary>
/// <remarks>
/// <para>
/// A server without a fencing token counter is either unused or has lost its data. All servers must therefore lack the counter, and <c>INFO</c> must
/// show for each one that it wasn't started within the hold-off, and that it was never flushed or promoted and never evicted a key. This check can't
/// distinguish unused servers from servers whose keys were all deleted, or from addresses that now all point to different servers. For that reason,
/// only the migration adapters for other lock libraries request it, and a warning is logged.
/// </para>
/// <para>
/// A marker identifies a server's current hold-off. It's read before <c>INFO</c>, and the server is admitted only if it still has the same marker. A
/// later restart or flush changes the marker, so a delayed call admits nothing. Another process can safely admit the same servers concurrently,
/// because a server that still has the marker has never voted.
/// </para>
/// </remarks>
internal sealed class UnusedServerAdmission(IReadOnlyList<QuorumServer> servers, MonotonicClock clock, TimeSpan holdOff, ILogger logger)
{
    private static readonly string[] FlushStatistics = ["cmdstat_flushall", "cmdstat_flushdb", "cmdstat_swapdb"];

    private readonly Lock _gate = new();
    private volatile bool _isRequested;
    private volatile bool _areServersUsed;
    private Task _admitting = Task.CompletedTask;

    /// <summary>Gets a value indicating whether an adapter has requested the admission and the servers might still be unused.</summary>
    public bool IsPending => _isRequested && !_areServersUsed;

    /// <summary>Requests that the servers are admitted when they reject an acquisition, provided that all of them are unused.</summary>
    public void Request() => _isRequested = true;

    /// <summary>Records that the servers have voted. From now on, a missing counter indicates data loss.</summary>
    public void MarkUsed() => _areServersUsed = true;

    /// <summary>
    /// Admits the servers if all of them are unused. Returns false if the check doesn't complete in time for another attempt before the deadline.
    /// </summary>
    public async Task<bool> TryAdmitAsync(TimeSpan deadline)
    {
        Task admitting;
        lock (_gate)
        {
            if (_admitting.IsCompleted && IsPending)
                _admitting = Task.Run(AdmitAsync);
            admitting = _admitting;
        }

        var remaining = deadline - clock.Now;
        if (remaining > TimeSpan.Zero)
            await admitting.WaitAsync(remaining, clock.Provider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return admitting.IsCompleted && deadline - clock.Now > GatedCall.MinAttemptTime;
    }

    private async Task AdmitAsync()
    {
        try
        {
            var marks = await Task.WhenAll(servers.Select(CheckUnusedAsync)).ConfigureAwait(false);
            if (_areServersUsed)
                return;

            var admissions = servers.Zip(marks, (server, mark) => server.ReadOrAdmitAsync(holdOff, mark, isUnused: true));
            await Task.WhenAll(admissions).ConfigureAwait(false);
            MarkUsed();
            logger.UnusedServersAdmitted(servers.Count, holdOff);
        }
        catch (StoreFailure)
        {
            // The hold-off continues, and the next rejected acquire call tries again.
        }
    }

    /// <summary>Calls <see cref="MarkUsed"/> if the server was used or might have lost data. Returns the server's hold-off marker.</summary>
    private async Task<string> CheckUnusedAsync(QuorumServer server)
    {
        var state = await server.ReadOrAdmitAsync(holdOff).ConfigureAwait(false);
        var isUnused = !state.IsMember && state.LastToken == 0;
        if (isUnused)
        {
            var info = await server.ReadInfoAsync().ConfigureAwait(false);
            isUnused = ShowsNoDataLoss(info);
        }

        if (!isUnused)
            MarkUsed();
        return state.Mark;
    }

    private bool ShowsNoDataLoss(string info)
    {
        // The uptime is a difference of whole seconds, so it can be up to a second too high.
        var hasUptime = long.TryParse(GetField("uptime_in_seconds"), CultureInfo.InvariantCulture, out var uptime);
        var isOldEnough = hasUptime && uptime - 1 >= holdOff.TotalSeconds;

        // The server has just run a script, so if the statistics show none, a proxy is hiding them.
        var hasStatistics = (GetField("cmdstat_eval") ?? GetField("cmdstat_evalsha")) is not null;
        var wasNeverFlushed = hasStatistics && FlushStatistics.All(statistic => GetField(statistic) is null);

        // The secondary replication ID consists of zeros until the server is promoted.
        var wasNeverPromoted = GetField("master_replid2")?.Trim('0') == "";
        var hasNeverEvicted = GetField("evicted_keys") == "0";
        return isOldEnough && wasNeverFlushed && hasNeverEvicted && wasNeverPromoted;

        string? GetField(string name) => ServerQuery.GetField(info, name);
    }
}
