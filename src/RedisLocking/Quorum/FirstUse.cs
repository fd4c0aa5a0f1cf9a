using System.Globalization;
using Microsoft.Extensions.Logging;
using RedisLocking.Connections;
using RedisLocking.Diagnostics;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>
/// Lets servers vote at once that only another lock library has used so far. Otherwise an application that changes the library would
/// get no lock for the time of the hold-off.
/// </summary>
/// <remarks>
/// <para>
/// A server without a counter is unused, or has lost its data. So all servers must lack it, and each must show by <c>INFO</c> that it
/// was not started within the hold-off, and was never flushed, promoted or short of memory. Keys that were deleted on all servers, and
/// addresses that all lead to other servers now, look the same. That is why only the adapters ask for this, and a warning is logged.
/// </para>
/// <para>
/// Each server is admitted for the mark that it had before its <c>INFO</c>. A later restart or flush changes the mark, so a late call
/// admits nothing. If another process admits the same servers meanwhile, one that still has the mark has never voted.
/// </para>
/// </remarks>
internal sealed class FirstUse(IReadOnlyList<QuorumServer> servers, MonotonicClock clock, TimeSpan holdOff, ILogger logger)
{
    private static readonly string[] Losses = ["cmdstat_flushall", "cmdstat_flushdb", "cmdstat_swapdb"];

    private readonly Lock _gate = new();
    private volatile bool _isWanted;
    private volatile bool _areUsed;
    private Task _admitting = Task.CompletedTask;

    /// <summary>Whether the servers may be unused, and an adapter has asked for their admission.</summary>
    public bool IsExpected => _isWanted && !_areUsed;

    public void Expect() => _isWanted = true;

    /// <summary>Called when the servers have voted. From now on, a missing counter is a loss.</summary>
    public void End() => _areUsed = true;

    /// <summary>Admits the servers if all of them are unused. Returns false if this has not ended by the deadline.</summary>
    public async Task<bool> TryAsync(TimeSpan deadline)
    {
        Task admitting;
        lock (_gate)
            admitting = _admitting = _admitting.IsCompleted && IsExpected ? Task.Run(AdmitAsync) : _admitting;
        if (deadline - clock.Now is { Ticks: > 0 } left)
            await admitting.WaitAsync(left, clock.Provider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return admitting.IsCompleted && deadline - clock.Now > ScriptRunner.TooShort;
    }

    private async Task AdmitAsync()
    {
        try
        {
            var marks = await Task.WhenAll(servers.Select(MarkIfUnusedAsync)).ConfigureAwait(false);
            if (_areUsed)
                return;

            await Task.WhenAll(servers.Zip(marks, (server, mark) => server.AdmitAsync(holdOff, mark, isUnused: true))).ConfigureAwait(false);
            End();
            logger.UnusedServersAdmitted(servers.Count, holdOff);
        }
        catch (StoreFailure)
        {
            // The hold-off goes on, and the next refused acquire tries again.
        }
    }

    private async Task<string> MarkIfUnusedAsync(QuorumServer server)
    {
        var state = await server.AdmitAsync(holdOff).ConfigureAwait(false);
        if (state.IsMember || state.Last != 0 || !HasLostNothing(await server.InfoAsync().ConfigureAwait(false)))
            End();
        return state.Mark;
    }

    // The server has just run a script, so statistics without one are hidden by a proxy. The uptime is a difference of whole seconds.
    private bool HasLostNothing(string info)
    {
        return long.TryParse(Field("uptime_in_seconds"), CultureInfo.InvariantCulture, out var uptime) && uptime - 1 >= holdOff.TotalSeconds
            && (Field("cmdstat_eval") ?? Field("cmdstat_evalsha")) is not null && Losses.All(loss => Field(loss) is null)
            && Field("evicted_keys") == "0"
            && Field("master_replid2")?.Trim('0') == "";

        string? Field(string name) => ServerQuestion.Field(info, name);
    }
}
