using System.Globalization;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>
/// Requests a lock from all servers of a quorum, and writes its fencing token back to a majority of them. This class also runs extensions, which renew
/// an existing lease and reserve new fencing tokens for it. A vote is split if the replies show no majority for any caller. The hold-off is the period
/// after a restart or a data loss during which a server doesn't vote.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>Each server votes by granting or rejecting the lock. A server that grants it reports its last fencing token.</item>
/// <item>
/// When a majority has granted the lock, the new token is one more than the greatest of their tokens, and at least the current time in
/// microseconds. It's written back to those servers, and each one verifies that it still has the lease. A server that replies later is
/// included if its last token is smaller.
/// </item>
/// <item>When a majority has stored the token, the lock is acquired.</item>
/// </list>
/// <para>
/// If an acquisition fails, the lock is released on all servers that granted it, including servers that grant it later. A failed extension releases
/// nothing, because the lease might still have a holder.
/// </para>
/// <para>
/// Tokens always increase, because a write-back is sent only to a server whose vote reported a smaller token, and succeeds only if that server still
/// has the lease (see <c>writeback.lua</c>). Each lease ID requests only one vote from each server, so a delayed packet can't acquire the lock again.
/// </para>
/// <para>
/// Each reply causes a state transition, which runs under the gate and returns the requests that follow from it, or null if there are none.
/// <see cref="Apply"/> sends those requests after it has left the gate.
/// </para>
/// </remarks>
internal sealed class QuorumAcquisition(BatchedCall call, IReadOnlyList<QuorumServer> servers, MonotonicClock clock, bool isExtension, ServerRejoin rejoin)
    : IVoteCounter
{
    // In a rejection, this many low bits contain the holder's remaining TTL in milliseconds. The higher bits are a hash of its lease ID.
    private const int MillisecondBits = 28;

    // How long to wait for the remaining servers after a majority has responded, as a multiple of the time that the majority took.
    private const int SettleTimeFactor = 3;
    private static readonly TimeSpan MinSettleTime = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly TimeSpan _startedAt = clock.Now;
    private readonly TaskCompletionSource<GrantOutcome> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _majority = (servers.Count / 2) + 1;
    private readonly string _id = call.Id;
    private readonly List<QuorumServer> _grantingServers = [];
    private readonly List<long> _rejections = [];
    private readonly List<StoreFailure> _failures = [];
    private List<QuorumServer>? _mayHaveGranted;

    // The lowest token that is greater than the last token of every server that has granted the lock so far.
    private long _minToken;
    private long _token;
    private int _tokenCount = call.Terms.TokenCount;
    private int _writtenCount;
    private int _notWrittenCount;
    private int _pendingReleases;
    private bool _hasOtherWaiters;
    private bool _isSettling;
    private GrantOutcome? _outcome;

    public bool IsDecided => _completion.Task.IsCompleted;

    /// <summary>
    /// Gets a value indicating whether only the servers that haven't responded can decide the outcome, because a majority has responded
    /// inconclusively and no write-back is in flight.
    /// </summary>
    private bool DependsOnPendingServers
    {
        get
        {
            var hasMajorityResponded = _grantingServers.Count + _rejections.Count >= _majority;
            if (PendingVotes <= 0 || !hasMajorityResponded)
                return false;
            if (!HasChosenToken)
                return !IsRejectedByMajority();
            return _writtenCount + _notWrittenCount == _grantingServers.Count;
        }
    }

    private bool HasChosenToken => _token != 0;

    private int PendingVotes => servers.Count - _grantingServers.Count - _rejections.Count - _failures.Count;

    public Task<GrantOutcome> RunAsync()
    {
        foreach (var server in servers)
        {
            var queue = isExtension ? server.Extensions : server.Acquires;
            queue.Send(new QuorumRequest(call, server, this, QuorumRequestKind.Grant, call.Argument));
        }

        return _completion.Task;
    }

    /// <summary>Fails the request because it has timed out.</summary>
    public void TimeOut() => Apply(() =>
    {
        var failure = CreateFailure(ThreadPoolProbe.StarvationMessage ?? "no majority responded in time");
        return Complete(GrantOutcome.TimedOut(failure));
    });

    public void OnReply(QuorumRequest vote, long reply) => Apply(() => vote.Kind switch
    {
        QuorumRequestKind.Grant when reply == QuorumScripts.NotMember => OnNotMember(vote.Server),
        QuorumRequestKind.Grant when IsGrant(reply) => OnGranted(vote.Server, reply),
        QuorumRequestKind.Grant => OnRejected(reply),
        QuorumRequestKind.WriteBack => OnWritten(isWritten: reply != 0),
        _ => OnReleased(),
    });

    public void OnFailure(QuorumRequest vote, StoreFailure failure) => Apply(() => vote.Kind switch
    {
        QuorumRequestKind.Grant => OnVoteFailed(vote.Server, failure),
        QuorumRequestKind.WriteBack => OnWritten(isWritten: false),
        _ => OnReleased(),
    });

    // For an extension, a negative reply is a grant that also reports a waiting process. For an acquisition, it's a rejection.
    private bool IsGrant(long reply) => isExtension ? reply != 0 : reply > 0;

    private void Apply(Func<List<FollowUp>?> transition)
    {
        List<FollowUp>? requests;
        GrantOutcome? result;
        lock (_gate)
        {
            requests = transition();

            // Report a split vote only after the lock has been released on the servers that granted it.
            var isReleasingSplit = _pendingReleases != 0 && _outcome is { Status: GrantOutcome.GrantStatus.Split };
            result = isReleasingSplit ? null : _outcome;
        }

        if (requests is not null)
        {
            foreach (var request in requests)
                Send(request);
        }

        if (result is { } outcome)
            _completion.TrySetResult(outcome);
    }

    private void Send(FollowUp request)
    {
        var (server, kind) = request;
        if (kind == QuorumRequestKind.WriteBack)
        {
            var lastReservedToken = _token + _tokenCount - 1;
            var argument = string.Create(CultureInfo.InvariantCulture, $"{_id} {lastReservedToken}");
            server.WriteBacks.Send(new QuorumRequest(call, server, this, kind, argument));
        }
        else
        {
            server.Releases.Send(new QuorumRequest(call, server, this, kind, _id));
        }
    }

    private List<FollowUp>? OnGranted(QuorumServer server, long reply)
    {
        if (_outcome is { } outcome)
        {
            if (ShouldKeepVotes(outcome))
                return null;
            _pendingReleases++;
            return [new FollowUp(server, QuorumRequestKind.Release)];
        }

        // The absolute value of the reply is the server's last token plus one.
        var nextTokenOfServer = Math.Abs(reply);
        _hasOtherWaiters |= reply < 0;
        _grantingServers.Add(server);
        if (HasChosenToken)
        {
            // This server can store the chosen token only if its last token is smaller.
            if (nextTokenOfServer <= _token)
                return [new FollowUp(server, QuorumRequestKind.WriteBack)];
            return OnWritten(isWritten: false);
        }

        _minToken = Math.Max(_minToken, nextTokenOfServer);
        if (_grantingServers.Count < _majority)
            return Decide();

        ChooseTokens();
        return [.. _grantingServers.Select(granted => new FollowUp(granted, QuorumRequestKind.WriteBack))];
    }

    /// <summary>Chooses the first fencing token and the number of tokens to reserve.</summary>
    private void ChooseTokens()
    {
        var nowMicroseconds = (clock.Provider.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        _token = Math.Max(_minToken, nowMicroseconds);

        // If all servers lose their counters, the clock must have passed every reserved token by the end of their hold-off. Therefore, don't reserve
        // additional tokens that are more than half a hold-off ahead of the clock.
        var tokenLimit = nowMicroseconds + (long)(rejoin.HoldOff.TotalMicroseconds / 2);
        _tokenCount = (int)Math.Clamp(tokenLimit - _token, 1, _tokenCount);
    }

    private List<FollowUp>? OnRejected(long reply)
    {
        _rejections.Add(-reply);
        return Decide();
    }

    private List<FollowUp>? OnNotMember(QuorumServer server)
    {
        rejoin.Start(server);
        var message = $"{server.Name} has lost its data and is held off";
        return OnAbstained(new StoreFailure(message, mayHaveRun: false, innerException: null) { IsPermanent = true });
    }

    private List<FollowUp>? OnVoteFailed(QuorumServer server, StoreFailure failure)
    {
        if (failure.MayHaveRun && _outcome is null)
        {
            _mayHaveGranted ??= [];
            _mayHaveGranted.Add(server);
        }
        else if (failure.MayHaveRun && !ShouldKeepVotes(_outcome!.Value))
        {
            server.ReleaseRetries.Add(call.Keys, _id);
        }

        return OnAbstained(new StoreFailure($"{server.Name}: {failure.Message}", failure.MayHaveRun, failure) { IsPermanent = failure.IsPermanent });
    }

    private List<FollowUp>? OnAbstained(StoreFailure failure)
    {
        _failures.Add(failure);
        return Decide();
    }

    private List<FollowUp>? OnWritten(bool isWritten)
    {
        if (isWritten)
            _writtenCount++;
        else
            _notWrittenCount++;
        return Decide();
    }

    private List<FollowUp>? OnReleased()
    {
        _pendingReleases--;
        return null;
    }

    /// <summary>Completes the acquisition if the replies so far determine its outcome.</summary>
    private List<FollowUp>? Decide()
    {
        if (_outcome is not null)
            return null;
        if (_writtenCount >= _majority)
            return Complete(GrantOutcome.Granted(_token, _tokenCount, _hasOtherWaiters));
        if (!isExtension && DependsOnPendingServers)
        {
            // The remaining servers could determine whether this caller or another one has a majority, but they might never respond.
            if (!_isSettling)
                _ = SettleAsync();
            return null;
        }

        var canStillSucceed = _grantingServers.Count - _notWrittenCount + PendingVotes >= _majority;
        if (canStillSucceed)
            return null;
        if (HasChosenToken)
            return Complete(CreateWriteBackFailure());

        var responded = _grantingServers.Count + _rejections.Count;
        if (responded >= _majority)
        {
            var outcome = IsRejectedByMajority() ? GrantOutcome.Held(GetMillisecondsUntilFree()) : GrantOutcome.Split();
            return Complete(outcome);
        }

        var canMajorityStillRespond = responded + PendingVotes >= _majority;
        if (canMajorityStillRespond)
            return null;
        return Complete(GrantOutcome.Unavailable(CreateFailure("too few responded")));
    }

    private List<FollowUp>? Complete(GrantOutcome outcome)
    {
        if (_outcome is not null)
            return null;
        _outcome = outcome;
        if (ShouldKeepVotes(outcome))
            return null;

        if (_mayHaveGranted is not null)
        {
            foreach (var server in _mayHaveGranted)
                server.ReleaseRetries.Add(call.Keys, _id);
        }

        _pendingReleases = _grantingServers.Count;
        return [.. _grantingServers.Select(granted => new FollowUp(granted, QuorumRequestKind.Release))];
    }

    // A lease that couldn't be extended might still have a holder, so this class must not release it.
    private bool ShouldKeepVotes(GrantOutcome outcome) => isExtension || outcome.Status == GrantOutcome.GrantStatus.Granted;

    /// <summary>Waits briefly for the remaining servers, and then decides without them.</summary>
    private async Task SettleAsync()
    {
        _isSettling = true;
        var timeout = (clock.Now - _startedAt) * SettleTimeFactor;
        await Task.Delay(timeout > MinSettleTime ? timeout : MinSettleTime, clock.Provider).ConfigureAwait(false);
        Apply(() =>
        {
            _isSettling = false;
            if (!DependsOnPendingServers)
                return null;
            var outcome = HasChosenToken ? CreateWriteBackFailure() : GrantOutcome.Split();
            return Complete(outcome);
        });
    }

    // A caller that extends its own lease must not conclude from a failed write-back that the lease is lost.
    private GrantOutcome CreateWriteBackFailure()
    {
        var failure = CreateFailure("the token could not be written back to a majority");
        return isExtension ? GrantOutcome.Unavailable(failure) : GrantOutcome.Split(failure);
    }

    // Returns whether another caller has a majority. For an extension, returns whether a majority of the servers doesn't have the lease.
    private bool IsRejectedByMajority()
    {
        if (isExtension)
            return _rejections.Count >= _majority;
        if (_rejections.Count == 0)
            return false;

        var votesByHolder = _rejections.CountBy(static rejection => rejection >> MillisecondBits);
        return votesByHolder.Max(static votes => votes.Value) >= _majority;
    }

    // Returns the time until enough of the rejecting servers are free to form a majority with the servers that are already free.
    private long GetMillisecondsUntilFree()
    {
        if (isExtension)
            return 0;
        var ttls = _rejections.ConvertAll(static rejection => rejection & ((1L << MillisecondBits) - 1));
        ttls.Sort();
        var missingVotes = _majority - _grantingServers.Count;
        var lastNeededIndex = Math.Clamp(missingVotes - 1, 0, ttls.Count - 1);
        return ttls[lastNeededIndex];
    }

    private StoreFailure CreateFailure(string reason)
    {
        var details = "";
        if (_failures.Count > 0)
        {
            var messages = _failures.Select(static failure => failure.Message).Distinct(StringComparer.Ordinal);
            details = $" ({string.Join("; ", messages)})";
        }

        var message = $"{reason}: of {servers.Count} servers {_grantingServers.Count} granted the lock, {_rejections.Count} did not, "
            + $"and {_failures.Count + PendingVotes} did not respond{details}";
        var mayHaveRun = PendingVotes > 0 || _failures.Exists(static failure => failure.MayHaveRun);
        var permanentFailures = _failures.Count(static failure => failure.IsPermanent);
        var isMajorityImpossible = permanentFailures > servers.Count - _majority;
        return new StoreFailure(message, mayHaveRun, _failures.FirstOrDefault()) { IsPermanent = isMajorityImpossible };
    }

    /// <summary>Represents a write-back or a release that must be sent to a server after a state transition.</summary>
    private readonly record struct FollowUp(QuorumServer Server, QuorumRequestKind Kind);
}
