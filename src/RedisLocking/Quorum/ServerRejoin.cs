using System.Collections.Concurrent;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>
/// Readmits servers that were started, with or without their data. Such a server does not vote until all of its earlier
/// votes have expired, which takes the longest TTL. It then takes over the last tokens of a majority of the other
/// servers. Without the first rule, a lock could have two holders. Without the second, tokens could fall.
/// </summary>
/// <remarks>
/// The tokens of the other servers are read after the waiting time and not before. A grant that was in progress when the
/// server started has ended by then, and the others know its token. If all servers answer but too few of them are
/// members, as at the first start, the waiting time alone must be enough, and the clock keeps the tokens rising.
/// <c>tests/System/model/quorum.pml</c> shows what happens without each of these rules.
/// </remarks>
internal sealed class ServerRejoin : IDisposable
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<QuorumServer, bool> _underWay = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly CancellationToken _end;
    private readonly IReadOnlyList<QuorumServer> _servers;
    private readonly MonotonicClock _clock;
    private readonly TimeSpan _holdOff;

    public ServerRejoin(IReadOnlyList<QuorumServer> servers, MonotonicClock clock, TimeSpan holdOff)
    {
        _servers = servers;
        _clock = clock;
        _holdOff = holdOff;
        _end = _closed.Token;
    }

    /// <summary>How long a server that was started does not vote.</summary>
    public TimeSpan HoldOff => _holdOff;

    /// <summary>Starts to readmit a server that has said that it is not a member. Does nothing if this is already in progress.</summary>
    public void Begin(QuorumServer server)
    {
        if (!_end.IsCancellationRequested && _underWay.TryAdd(server, true))
            _ = AdmitAsync(server);
    }

    /// <summary>Makes all servers members at once. Only for unused servers.</summary>
    /// <exception cref="StoreFailure">A server did not answer.</exception>
    public async Task BeginFirstUseAsync()
    {
        foreach (var server in _servers)
        {
            if (await server.AdmitAsync(TimeSpan.Zero).ConfigureAwait(false) is { IsMember: false } state)
                await server.AdmitAsync(TimeSpan.Zero, state.Mark).ConfigureAwait(false);
        }
    }

    /// <summary>Stops all admissions. Another process continues them, or the next one does.</summary>
    public void Dispose()
    {
        _closed.Cancel();
        _closed.Dispose();
    }

    private async Task AdmitAsync(QuorumServer server)
    {
        try
        {
            while (await StepAsync(server).ConfigureAwait(false) is { } pause)
                await Task.Delay(pause, _clock.Provider, _end).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The provider was closed.
        }
        finally
        {
            _underWay.TryRemove(server, out _);
        }
    }

    private async Task<TimeSpan?> StepAsync(QuorumServer server)
    {
        try
        {
            var state = await server.AdmitAsync(_holdOff).ConfigureAwait(false);
            if (state.IsMember)
                return null;
            if (state.HeldOffFor > TimeSpan.Zero)
                return state.HeldOffFor;
            if (await LastOfOthersAsync(server).ConfigureAwait(false) is not { } last)
                return LookAgain;
            return (await server.AdmitAsync(_holdOff, state.Mark, last).ConfigureAwait(false)).IsMember ? null : LookAgain;
        }
        catch (StoreFailure)
        {
            return LookAgain;
        }
    }

    /// <summary>The greatest last token of the other servers. Null if too few of them are members and not all have answered.</summary>
    private async Task<long?> LastOfOthersAsync(QuorumServer server)
    {
        var answers = await Task.WhenAll(_servers.Where(other => other != server).Select(LookAsync)).ConfigureAwait(false);
        var members = answers.Count(answer => answer is { IsMember: true });
        var isEnough = members >= (_servers.Count / 2) + 1 || Array.TrueForAll(answers, answer => answer is not null);
        return isEnough ? answers.Max(answer => answer?.Last ?? 0) : null;
    }

    private async Task<Membership?> LookAsync(QuorumServer server)
    {
        try
        {
            return await server.AdmitAsync(_holdOff).ConfigureAwait(false);
        }
        catch (StoreFailure)
        {
            return null;
        }
    }
}
