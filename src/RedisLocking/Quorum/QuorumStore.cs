using System.Collections.Concurrent;
using System.Globalization;
using RedisLocking.Contention;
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

    // The suffix of a lease ID that makes acquire.lua record that a process is waiting for the lock.
    private const string WaiterMark = "?";

    private readonly IReadOnlyList<QuorumServer> _servers;
    private readonly MonotonicClock _clock;
    private readonly FreedChannel _freedChannel;
    private readonly ServerRejoin _rejoin;
    private readonly UnusedServerAdmission _unusedServerAdmission;

    // The locks that this process has just released while other processes were waiting. It lets those processes try first.
    private readonly ConcurrentDictionary<string, TimeSpan> _yielding = new(StringComparer.Ordinal);

    public QuorumStore(
        IReadOnlyList<QuorumServer> servers,
        MonotonicClock clock,
        FreedChannel freed,
        ServerRejoin rejoin,
        UnusedServerAdmission unusedServerAdmission,
        TimeSpan operationDeadline)
    {
        _servers = servers;
        _clock = clock;
        _freedChannel = freed;
        _rejoin = rejoin;
        _unusedServerAdmission = unusedServerAdmission;
        OperationDeadline = operationDeadline;
        Acquires = new QuorumQueue(clock, operationDeadline, call => _ = AcquireAsync(call));
        Renewals = new QuorumQueue(clock, operationDeadline, call => SendToAll(call, QuorumRequestKind.Renew, new QuorumCall(call, servers.Count)));
        Releases = new QuorumQueue(clock, operationDeadline, call =>
        {
            var ballot = new QuorumCall(call, servers.Count, othersWait => YieldIfOthersWait(call.Keys.Lock, othersWait));
            SendToAll(call, QuorumRequestKind.Release, ballot);
        });
    }

    public TimeSpan OperationDeadline { get; }

    public bool WasConnected => _servers.Count(server => server.Connection.WasConnected) > _servers.Count / 2;

    // A failed attempt releases its votes, so any that remain are about to be removed.
    public bool CanRecoverLostReplies => false;

    public ICallQueue Acquires { get; }

    public ICallQueue Releases { get; }

    public ICallQueue Renewals { get; }

    public ICallQueue? KeepAlives => null;

    public async Task<AcquireReply> PollAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, bool joins, TimeSpan deadline, bool inFront = false)
    {
        // There's no queue to poll. Trying again requires a new ID, because each ID requests only one vote from each server.
        if (!joins)
            return new AcquireReply(AcquireStatus.NotInQueue, 0, WaitersAhead: 0, HasOtherPermitCount: false);

        var isYielding = _yielding.TryRemove(keys.Lock, out var until);
        if (isYielding && until > _clock.Now)
            await Task.Delay(until - _clock.Now, _clock.Provider).ConfigureAwait(false);

        var call = new AwaitableCall(keys, leaseId, new BatchedTerms(LeaseClock.ToMilliseconds(ttl), tokens), WaiterMark);
        var outcome = await RequestVotesAsync(call, isExtension: false, deadline).ConfigureAwait(false);
        if (outcome.Status == GrantOutcome.GrantStatus.Split)
            _freedChannel.Notify(keys.Lock, factor: 2);
        return outcome.Status switch
        {
            GrantOutcome.GrantStatus.Granted =>
                new AcquireReply(AcquireStatus.Granted, outcome.Token.Value, WaitersAhead: 0, HasOtherPermitCount: false) { TokenCount = outcome.TokenCount },
            _ when outcome.Failure is { } failure => throw failure,
            _ => new AcquireReply(AcquireStatus.Queued, outcome.MillisecondsUntilFree, WaitersAhead: 0, HasOtherPermitCount: false),
        };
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

    public async Task<bool> ReleaseWithMinHoldAsync(LockKeys keys, string leaseId, MinHoldEnd completion)
    {
        var remaining = completion.GetMaxRemainingMilliseconds(_clock.Now);
        if (remaining == 0)
            return await LeaveAsync(keys, leaseId).ConfigureAwait(false);

        var call = new AwaitableCall(keys, leaseId);
        var ballot = new QuorumCall(call, _servers.Count);
        var argument = string.Create(CultureInfo.InvariantCulture, $"{leaseId} {LeaseIdText.ToReleasedId(leaseId)} {remaining}");
        foreach (var server in _servers)
            server.MinHolds.Send(new QuorumRequest(call, server, ballot, QuorumRequestKind.Release, argument) { NotBefore = completion.Time });

        var reply = await call.Reply.ConfigureAwait(false);
        return reply != 0;
    }

    // Acquires the lock for a caller that doesn't wait. A split vote is retried, because one of the concurrent callers must succeed.
    private async Task AcquireAsync(BatchedCall call)
    {
        var mayBeFirstUse = _unusedServerAdmission.IsExpected;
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
                case GrantOutcome.GrantStatus.Unavailable:
                    call.OnFailure(outcome.Failure!);
                    return;
                case GrantOutcome.GrantStatus.Split when attempt < MaxAttempts:
                    await Task.Delay(_freedChannel.GetRandomDelay(attempt), _clock.Provider).ConfigureAwait(false);

                    // Use a new ID, because a release from the previous attempt might still be in flight and must not remove a vote
                    // of the next attempt.
                    call.ChangeId();
                    continue;
                default:
                    if (outcome.Failure is { } failure)
                        call.OnFailure(failure);
                    else
                        call.OnReply(-Math.Max(outcome.MillisecondsUntilFree, 1));
                    return;
            }
        }
    }

    private async Task<GrantOutcome> RequestVotesAsync(BatchedCall call, bool isExtension, TimeSpan deadline)
    {
        var ballot = new QuorumAcquisition(call, _servers, _clock, isExtension, _rejoin);
        var completion = BlockedThread.Relay(ballot.RunAsync());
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
            ballot.TimeOut();
            return await completion.ConfigureAwait(false);
        }
    }

    private void SendToAll(BatchedCall call, QuorumRequestKind kind, QuorumCall ballot)
    {
        foreach (var server in _servers)
        {
            var queue = kind == QuorumRequestKind.Renew ? server.Renewals : server.Releases;
            queue.Send(new QuorumRequest(call, server, ballot, kind, call.Id));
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
        _yielding[lockKey] = until;
        await Task.Delay(WaitTimes.QuorumYieldTime, _clock.Provider).ConfigureAwait(false);
        _yielding.TryRemove(KeyValuePair.Create(lockKey, until));
    }
}
