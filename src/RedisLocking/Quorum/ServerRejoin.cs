using System.Collections.Concurrent;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>
/// Readmits servers to the quorum after they were restarted, with or without their data. Two rules apply. First, such a server doesn't vote (grant
/// locks) until all leases that it previously granted have expired. This waiting period, the hold-off, lasts for the maximum TTL. Second, the server
/// then adopts the last fencing token of a majority of the other servers. Without the first rule, a lock could have two holders, and without the
/// second, tokens could decrease.
/// </summary>
/// <remarks>
/// The other servers' tokens are read after the hold-off, not before it. By then, any acquisition that was in progress during the restart is over,
/// and the other servers have its token. If all servers respond but too few of them are members, as at the very first startup, the hold-off alone
/// must suffice, and the clock keeps the tokens increasing. <c>tests/System/model/quorum.pml</c> shows that each of these rules is necessary.
/// </remarks>
internal sealed class ServerRejoin : IDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<QuorumServer, bool> _inProgress = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly CancellationToken _closedToken;
    private readonly IReadOnlyList<QuorumServer> _servers;
    private readonly MonotonicClock _clock;
    private readonly TimeSpan _holdOff;

    public ServerRejoin(IReadOnlyList<QuorumServer> servers, MonotonicClock clock, TimeSpan holdOff)
    {
        _servers = servers;
        _clock = clock;
        _holdOff = holdOff;
        _closedToken = _closed.Token;
    }

    /// <summary>Gets how long a restarted server doesn't vote.</summary>
    public TimeSpan HoldOff => _holdOff;

    /// <summary>Starts readmitting a server that has reported that it isn't a member. Does nothing if that's already in progress.</summary>
    public void Start(QuorumServer server)
    {
        if (_closedToken.IsCancellationRequested)
            return;
        if (_inProgress.TryAdd(server, true))
            _ = AdmitAsync(server);
    }

    /// <summary>Makes all servers members immediately. This is safe only for unused servers.</summary>
    /// <exception cref="StoreFailure">A server didn't respond.</exception>
    public async Task AdmitAllImmediatelyAsync()
    {
        foreach (var server in _servers)
        {
            // The first call starts a hold-off of zero length and returns its marker, which the second call needs to admit the server.
            var membership = await server.ReadOrAdmitAsync(TimeSpan.Zero).ConfigureAwait(false);
            if (!membership.IsMember)
                await server.ReadOrAdmitAsync(TimeSpan.Zero, membership.Mark).ConfigureAwait(false);
        }
    }

    /// <summary>Stops all admissions. Another process continues them when it next uses the server.</summary>
    public void Dispose()
    {
        _closed.Cancel();
        _closed.Dispose();
    }

    private async Task AdmitAsync(QuorumServer server)
    {
        try
        {
            while (true)
            {
                var retryAfter = await AttemptAdmissionAsync(server).ConfigureAwait(false);
                if (retryAfter is not { } delay)
                    return;
                await Task.Delay(delay, _clock.Provider, _closedToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The provider was disposed.
        }
        finally
        {
            _inProgress.TryRemove(server, out _);
        }
    }

    /// <summary>Makes one attempt to admit the server. Returns the time until the next attempt, or null if the server is a member.</summary>
    private async Task<TimeSpan?> AttemptAdmissionAsync(QuorumServer server)
    {
        try
        {
            var membership = await server.ReadOrAdmitAsync(_holdOff).ConfigureAwait(false);
            if (membership.IsMember)
                return null;
            if (membership.RemainingHoldOff > TimeSpan.Zero)
                return membership.RemainingHoldOff;

            var lastTokenOfOthers = await GetLastTokenOfOthersAsync(server).ConfigureAwait(false);
            if (lastTokenOfOthers is not { } lastToken)
                return RetryInterval;
            var admitted = await server.ReadOrAdmitAsync(_holdOff, membership.Mark, lastToken).ConfigureAwait(false);
            return admitted.IsMember ? null : RetryInterval;
        }
        catch (StoreFailure)
        {
            return RetryInterval;
        }
    }

    /// <summary>Returns the greatest fencing token of the other servers, or null if too few of them are members and not all of them responded.</summary>
    private async Task<long?> GetLastTokenOfOthersAsync(QuorumServer server)
    {
        var others = _servers.Where(other => other != server);
        var memberships = await Task.WhenAll(others.Select(TryReadMembershipAsync)).ConfigureAwait(false);
        var memberCount = memberships.Count(membership => membership is { IsMember: true });
        var majority = (_servers.Count / 2) + 1;
        var haveAllResponded = Array.TrueForAll(memberships, membership => membership is not null);
        if (memberCount < majority && !haveAllResponded)
            return null;

        return memberships.Max(membership => membership?.LastToken ?? 0);
    }

    private async Task<Membership?> TryReadMembershipAsync(QuorumServer server)
    {
        try
        {
            return await server.ReadOrAdmitAsync(_holdOff).ConfigureAwait(false);
        }
        catch (StoreFailure)
        {
            return null;
        }
    }
}
