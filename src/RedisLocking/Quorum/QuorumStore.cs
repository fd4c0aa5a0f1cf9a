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
/// Keeps locks on several independent servers. A lease is held while a majority of the servers has it. There is no queue,
/// because each server could choose another next holder. A waiting process gets a message when the lock was freed, and
/// then asks again with a new id.
/// </summary>
internal sealed class QuorumStore : ILockStore
{
    private const int MostAttempts = 10;

    private readonly IReadOnlyList<QuorumServer> _servers;
    private readonly MonotonicClock _clock;
    private readonly FreedChannel _freed;
    private readonly ServerRejoin _admission;
    private readonly FirstUse _firstUse;

    // Locks that this process has just released while other processes were waiting. It lets them ask first.
    private readonly ConcurrentDictionary<string, TimeSpan> _yielding = new(StringComparer.Ordinal);

    public QuorumStore(IReadOnlyList<QuorumServer> servers, MonotonicClock clock, FreedChannel freed, ServerRejoin admission, FirstUse firstUse, TimeSpan operationDeadline)
    {
        _servers = servers;
        _clock = clock;
        _freed = freed;
        _admission = admission;
        _firstUse = firstUse;
        OperationDeadline = operationDeadline;
        Acquires = new QuorumQueue(clock, operationDeadline, call => _ = AcquireAsync(call));
        Renewals = new QuorumQueue(clock, operationDeadline, call => AskAll(call, QuorumRequestKind.Renew, new QuorumCall(call, servers.Count)));
        Releases = new QuorumQueue(clock, operationDeadline, call => AskAll(call, QuorumRequestKind.Release, new QuorumCall(call, servers.Count, othersWait => Yield(call.Keys.Lock, othersWait))));
    }

    public TimeSpan OperationDeadline { get; }

    public bool WasReached => _servers.Count(server => server.Connection.WasConnected) > _servers.Count / 2;

    // A failed attempt releases its votes. They may still be there, but not for long.
    public bool KeepsUnansweredGrants => false;

    public ICallQueue Acquires { get; }

    public ICallQueue Releases { get; }

    public ICallQueue Renewals { get; }

    public ICallQueue? Stays => null;

    public async Task<AskReply> AskAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, bool joins, TimeSpan deadline, bool inFront = false)
    {
        // There is no queue. Asking again needs a new id, because each id requests only one vote from a server.
        if (!joins)
            return new AskReply(AskResult.Gone, 0, InFront: 0, HasOtherPermitCount: false);
        if (_yielding.TryRemove(keys.Lock, out var until) && until > _clock.Now)
            await Task.Delay(until - _clock.Now, _clock.Provider).ConfigureAwait(false);

        var outcome = await GrantAsync(new Answer(keys, leaseId, new BatchedTerms(LeaseClock.Milliseconds(ttl), tokens), mark: "?"), extends: false, deadline).ConfigureAwait(false);
        if (outcome.What == GrantOutcome.Kind.Split)
            _freed.Tell(keys.Lock, times: 2);
        return outcome.What switch
        {
            GrantOutcome.Kind.Granted =>
                new AskReply(AskResult.Granted, outcome.Token.Value, InFront: 0, HasOtherPermitCount: false) { Tokens = outcome.Tokens },
            _ when outcome.Failure is { } failure => throw failure,
            _ => new AskReply(AskResult.Queued, outcome.Milliseconds, InFront: 0, HasOtherPermitCount: false),
        };
    }

    public async Task<ExtendReply> ExtendAsync(LockKeys keys, string leaseId, TimeSpan ttl, int tokens, TimeSpan deadline, string[]? otherIds = null)
    {
        var outcome = await GrantAsync(new Answer(keys, leaseId, new BatchedTerms(LeaseClock.Milliseconds(ttl), tokens)), extends: true, deadline).ConfigureAwait(false);
        return outcome.What switch
        {
            GrantOutcome.Kind.Granted => new ExtendReply(outcome.Token.Value, outcome.Tokens, outcome.OthersWait),
            GrantOutcome.Kind.Unavailable => throw outcome.Failure!,
            _ => default, // Too few servers have the lease, even if the others do not answer.
        };
    }

    public async Task<bool> LeaveAsync(LockKeys keys, string leaseId)
    {
        var answer = new Answer(keys, leaseId);
        Releases.Send(answer);
        return await answer.Reply.ConfigureAwait(false) != 0;
    }

    public async Task<bool> LeaveAtAsync(LockKeys keys, string leaseId, MinHoldEnd end)
    {
        var left = end.MostLeftAt(_clock.Now);
        if (left == 0)
            return await LeaveAsync(keys, leaseId).ConfigureAwait(false);

        var answer = new Answer(keys, leaseId);
        var ballot = new QuorumCall(answer, _servers.Count);
        var argument = string.Create(CultureInfo.InvariantCulture, $"{leaseId} {LeaseIdText.Released(leaseId)} {left}");
        foreach (var server in _servers)
            server.MinHolds.Send(new QuorumRequest(answer, server, ballot, QuorumRequestKind.Release, argument) { NotBefore = end.Time });
        return await answer.Reply.ConfigureAwait(false) != 0;
    }

    // For a caller that does not wait. If several callers ask at once and none gets a majority, it tries again, because
    // one of them must succeed.
    private async Task AcquireAsync(BatchedCall call)
    {
        var mayBeFirstUse = _firstUse.IsExpected;
        for (var attempt = 1; ; attempt++)
        {
            call.OnSending(_clock.Now);
            var outcome = await GrantAsync(call, extends: false, call.Deadline).ConfigureAwait(false);
            switch (outcome.What)
            {
                case GrantOutcome.Kind.Granted:
                    if (outcome.Tokens < call.Terms.Tokens)
                        call.OnFewerTokens(outcome.Tokens);
                    call.OnReply(outcome.Token.Value);
                    return;
                case GrantOutcome.Kind.Unavailable when mayBeFirstUse && outcome.Failure!.IsLasting && await _firstUse.TryAsync(call.Deadline).ConfigureAwait(false):
                    // Also if the servers were found in use, because another process may just have admitted them.
                    mayBeFirstUse = false;
                    call.ChangeId();
                    continue;
                case GrantOutcome.Kind.Unavailable:
                    call.OnFailure(outcome.Failure!);
                    return;
                case GrantOutcome.Kind.Split when attempt < MostAttempts:
                    await Task.Delay(_freed.Pause(attempt), _clock.Provider).ConfigureAwait(false);

                    // A release of the last attempt may still be on its way, and must not take a vote from the next one.
                    call.ChangeId();
                    continue;
                default:
                    if (outcome.Failure is { } failure)
                        call.OnFailure(failure);
                    else
                        call.OnReply(-Math.Max(outcome.Milliseconds, 1));
                    return;
            }
        }
    }

    private async Task<GrantOutcome> GrantAsync(BatchedCall call, bool extends, TimeSpan deadline)
    {
        var ballot = new QuorumAcquire(call, _servers, _clock, extends, _admission);
        var end = BlockedThread.Relay(ballot.RunAsync());
        try
        {
            var left = deadline - _clock.Now;
            var outcome = await end.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, _clock.Provider).ConfigureAwait(false);
            if (outcome.What != GrantOutcome.Kind.Unavailable)
                _firstUse.End();
            return outcome;
        }
        catch (TimeoutException)
        {
            ballot.GiveUp();
            return await end.ConfigureAwait(false);
        }
    }

    private void AskAll(BatchedCall call, QuorumRequestKind kind, QuorumCall ballot)
    {
        foreach (var server in _servers)
            (kind == QuorumRequestKind.Renew ? server.Renewals : server.Releases).Send(new QuorumRequest(call, server, ballot, kind, call.Id));
    }

    private void Yield(string lockKey, bool othersWait)
    {
        if (othersWait)
            _ = YieldAsync(lockKey);
    }

    private async Task YieldAsync(string lockKey)
    {
        var until = _yielding[lockKey] = _clock.Now + WaitTimes.Yield;
        await Task.Delay(WaitTimes.Yield, _clock.Provider).ConfigureAwait(false);
        _yielding.TryRemove(KeyValuePair.Create(lockKey, until));
    }
}
