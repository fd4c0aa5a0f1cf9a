using System.Collections.Concurrent;
using System.Globalization;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Threads;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Quorum;

/// <summary>
/// Stores locks on multiple independent servers. A lease is held while a majority of the servers has it. There's no queue, because each server could
/// choose a different next holder. Instead, a waiting process receives a message when the lock is released, and tries again with a new ID.
/// </summary>
internal sealed class QuorumStore : ILockStore
{
    private const int MaxAttempts = 10;

    // In a split vote, the replies show no majority for any caller, typically because concurrent callers each acquired the lock on some servers. A
    // waiter then retries within twice the normal random delay, so that another collision is less likely.
    private const int SplitVoteDelayFactor = 2;

    // The suffix of a lease ID that makes acquire.lua record that a process is waiting for the lock.
    private const string WaiterMark = "?";

    private readonly IReadOnlyList<QuorumServer> _servers;
    private readonly MonotonicClock _clock;
    private readonly FreedChannel _freedChannel;
    private readonly ServerRejoin _rejoin;
    private readonly UnusedServerAdmission _unusedServerAdmission;

    // For each lock that this process has just released while other processes were waiting, the time until which it lets them try first.
    private readonly ConcurrentDictionary<string, TimeSpan> _yieldUntilByLockKey = new(StringComparer.Ordinal);

    public QuorumStore(
        IReadOnlyList<QuorumServer> servers,
        MonotonicClock clock,
        FreedChannel freedChannel,
        ServerRejoin rejoin,
        UnusedServerAdmission unusedServerAdmission,
        TimeSpan operationDeadline)
    {
        _servers = servers;
        _clock = clock;
        _freedChannel = freedChannel;
        _rejoin = rejoin;
        _unusedServerAdmission = unusedServerAdmission;
        OperationDeadline = operationDeadline;
        Acquires = new QuorumQueue(clock, operationDeadline, call => _ = AcquireAsync(call));
        Renewals = new QuorumQueue(clock, operationDeadline, SendRenewal);
        Releases = new QuorumQueue(clock, operationDeadline, SendRelease);
    }

    public TimeSpan OperationDeadline { get; }

    public bool WasNeverReachable => _servers.Count(server => !server.Connection.WasNeverReachable) <= _servers.Count / 2;

    // A failed attempt releases the lock on every server that might have granted it, so after a lost reply, there's no acquisition to recover.
    public bool CanRecoverLostReplies => false;

    public ICallQueue Acquires { get; }

    public ICallQueue Releases { get; }

    public ICallQueue Renewals { get; }

    public ICallQueue? KeepAlives => null;

    public void RetryAcquire(BatchedCall call) => throw new InvalidOperationException("A quorum cannot recover a lost reply.");

    public async Task<CallResult<AcquireReply>> PollAsync(PollRequest request)
    {
        // There's no queue to poll. Trying again requires a new ID, because each ID requests only one vote from each server.
        if (!request.JoinsQueue)
            return new(new AcquireReply(AcquireStatus.NotInQueue, 0, WaitersAhead: 0, HasOtherPermitCount: false));

        var keys = request.Keys;
        var isYielding = _yieldUntilByLockKey.TryRemove(keys.Lock, out var until);
        if (isYielding && until > _clock.Now)
            await Task.Delay(until - _clock.Now, _clock.Provider).ConfigureAwait(false);

        var call = new AwaitableCall(keys, request.LeaseId, new BatchedTerms(LeaseClock.ToMilliseconds(request.Ttl), request.TokenCount), WaiterMark);
        var outcome = await RequestVotesAsync(call, isExtension: false, request.Deadline).ConfigureAwait(false);
        if (outcome.Status == GrantOutcome.GrantStatus.Split)
            _freedChannel.Notify(keys.Lock, SplitVoteDelayFactor);
        if (outcome.Failure is { } failure)
            return new(failure);
        if (outcome.Status != GrantOutcome.GrantStatus.Granted)
            return new(new AcquireReply(AcquireStatus.Queued, outcome.MillisecondsUntilFree, WaitersAhead: 0, HasOtherPermitCount: false));

        var granted = new AcquireReply(AcquireStatus.Granted, outcome.Token.Value, WaitersAhead: 0, HasOtherPermitCount: false);
        return new(granted with { TokenCount = outcome.TokenCount });
    }

    public async Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline, string[]? otherIds = null)
    {
        var call = new AwaitableCall(keys, leaseId, new BatchedTerms(LeaseClock.ToMilliseconds(ttl), tokens));
        var outcome = await RequestVotesAsync(call, isExtension: true, deadline).ConfigureAwait(false);
        return outcome.Status switch
        {
            GrantOutcome.GrantStatus.Granted => new ExtendReply(outcome.Token.Value, outcome.TokenCount, outcome.HasOtherWaiters),
            GrantOutcome.GrantStatus.Unavailable => throw outcome.Failure!,
            _ => default, // Too few servers have the lease, regardless of the servers that didn't respond.
        };
    }

    public async Task<bool> LeaveAsync(LockKeys keys, string leaseId)
    {
        var call = new AwaitableCall(keys, leaseId);
        Releases.Send(call);
        var reply = await call.Reply.ConfigureAwait(false);
        return reply != 0;
    }

    public async Task<bool> ReleaseWithMinHoldAsync(LockKeys keys, string leaseId, MinHoldEnd end)
    {
        var remaining = end.GetMaxRemainingMilliseconds(_clock.Now);
        if (remaining == 0)
            return await LeaveAsync(keys, leaseId).ConfigureAwait(false);

        var call = new AwaitableCall(keys, leaseId);
        var voteCounter = new MajorityVote(call, _servers.Count);
        var argument = string.Create(CultureInfo.InvariantCulture, $"{leaseId} {LeaseIdText.ToReleasedId(leaseId)} {remaining}");
        foreach (var server in _servers)
        {
            server.RepeatReleaseIfVoteIsLate(keys, leaseId, end.Time);
            server.MinHolds.Send(new QuorumRequest(call, server, voteCounter, QuorumRequestKind.Release, argument) { NotBefore = end.Time });
        }

        var reply = await call.Reply.ConfigureAwait(false);
        return reply != 0;
    }

    // Tries to acquire the lock without registering this process as a waiter. A split vote is retried, up to MaxAttempts in total, because the
    // lock might be free, and one of the concurrent callers should then acquire it. If the attempts or the time run out, the last split vote is the result.
    private async Task AcquireAsync(BatchedCall call)
    {
        var mayBeFirstUse = _unusedServerAdmission.IsPending;
        GrantOutcome? lastSplitVote = null;
        for (var attempt = 1; ; attempt++)
        {
            call.OnSending(_clock.Now);
            var outcome = await RequestVotesAsync(call, isExtension: false, call.Deadline).ConfigureAwait(false);
            switch (outcome.Status)
            {
                case GrantOutcome.GrantStatus.Granted:
                    if (outcome.TokenCount < call.Terms.TokenCount)
                        call.OnFewerTokens(outcome.TokenCount);
                    call.OnReply(outcome.Token.Value);
                    return;
                case GrantOutcome.GrantStatus.Unavailable when mayBeFirstUse && outcome.Failure!.IsPermanent:
                    var canRetry = await _unusedServerAdmission.TryAdmitAsync(call.Deadline).ConfigureAwait(false);
                    if (!canRetry)
                    {
                        call.OnFailure(outcome.Failure!);
                        return;
                    }

                    // Retry even if the servers were found to be in use, because another process might just have admitted them.
                    mayBeFirstUse = false;
                    call.ChangeId();
                    continue;
                case GrantOutcome.GrantStatus.Unavailable when outcome.IsTimeout && lastSplitVote is { } splitVote:
                    // All attempts share one deadline, so a retry can time out although the servers are responding normally.
                    ReportNotAcquired(call, splitVote);
                    return;
                case GrantOutcome.GrantStatus.Unavailable:
                    call.OnFailure(outcome.Failure!);
                    return;
                case GrantOutcome.GrantStatus.Split when attempt < MaxAttempts:
                    lastSplitVote = outcome;
                    await Task.Delay(_freedChannel.GetRandomDelay(attempt), _clock.Provider).ConfigureAwait(false);

                    // Use a new ID, because a release from the previous attempt might still be in flight and must not remove a vote
                    // of the next attempt.
                    call.ChangeId();
                    continue;
                default:
                    ReportNotAcquired(call, outcome);
                    return;
            }
        }
    }

    private static void ReportNotAcquired(BatchedCall call, GrantOutcome outcome)
    {
        if (outcome.Failure is { } failure)
        {
            call.OnFailure(failure);
            return;
        }

        // As on a single server, a conflict is reported as the negated remaining TTL. It must not be 0, even after a split vote.
        var remainingMilliseconds = Math.Max(outcome.MillisecondsUntilFree, 1);
        call.OnReply(-remainingMilliseconds);
    }

    private async Task<GrantOutcome> RequestVotesAsync(BatchedCall call, bool isExtension, TimeSpan deadline)
    {
        var voteCounter = new QuorumAcquisition(call, _servers, _clock, isExtension, _rejoin);
        var completion = BlockedThread.Relay(voteCounter.RunAsync());
        try
        {
            var remaining = deadline - _clock.Now;
            var timeout = remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
            var outcome = await completion.WaitAsync(timeout, _clock.Provider).ConfigureAwait(false);
            if (outcome.Status != GrantOutcome.GrantStatus.Unavailable)
                _unusedServerAdmission.MarkUsed();
            return outcome;
        }
        catch (TimeoutException)
        {
            voteCounter.TimeOut();
            return await completion.ConfigureAwait(false);
        }
    }

    private void SendRenewal(BatchedCall call) => SendToAll(call, QuorumRequestKind.Renew, new MajorityVote(call, _servers.Count));

    private void SendRelease(BatchedCall call)
    {
        var voteCounter = new MajorityVote(call, _servers.Count, othersWait => YieldIfOthersWait(call.Keys.Lock, othersWait));
        foreach (var server in _servers)
            server.RepeatReleaseIfVoteIsLate(call.Keys, call.Id);
        SendToAll(call, QuorumRequestKind.Release, voteCounter);
    }

    private void SendToAll(BatchedCall call, QuorumRequestKind kind, MajorityVote voteCounter)
    {
        foreach (var server in _servers)
        {
            var queue = kind == QuorumRequestKind.Renew ? server.Renewals : server.Releases;
            queue.Send(new QuorumRequest(call, server, voteCounter, kind, call.Id));
        }
    }

    private void YieldIfOthersWait(string lockKey, bool othersWait)
    {
        if (othersWait)
            _ = YieldAsync(lockKey);
    }

    private async Task YieldAsync(string lockKey)
    {
        var until = _clock.Now + WaitTimes.QuorumYieldTime;
        _yieldUntilByLockKey[lockKey] = until;
        await Task.Delay(WaitTimes.QuorumYieldTime, _clock.Provider).ConfigureAwait(false);
        _yieldUntilByLockKey.TryRemove(KeyValuePair.Create(lockKey, until));
    }
}
