using System.Globalization;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>Requests a lock from all servers, and writes its token to a majority of them.</summary>
/// <remarks>
/// <para>
/// 1. Each server that takes the lock returns its last token.
/// 2. When a majority has taken it, the new token is one more than the greatest of theirs, and at least the clock in
/// microseconds. It is written back to these servers, and each of them checks again that it has the lease. A later answer
/// joins them if its last token is smaller.
/// 3. When a majority has written the token, the lock is granted.
/// In every other case, all servers that took the lock release it, including those that take it later.
/// </para>
/// <para>
/// Tokens rise because a write-back counts only on a server that has the lease and whose last token is smaller: see
/// <c>writeback.lua</c>. Each id requests only one vote from a server, so a late packet cannot take the lock again.
/// </para>
/// </remarks>
internal sealed class QuorumAcquire(BatchedCall call, IReadOnlyList<QuorumServer> servers, MonotonicClock clock, bool extends, ServerRejoin rejoin)
    : IAnswerCounter
{
    private const int MillisecondBits = 28;

    // How long to wait for the remaining servers after a majority has answered, as a multiple of the time that the
    // majority took.
    private const int SettleTimeout = 3;
    private static readonly TimeSpan MinSettleTime = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly TimeSpan _began = clock.Now;
    private readonly TaskCompletionSource<GrantOutcome> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _majority = (servers.Count / 2) + 1;
    private readonly string _id = call.Id;
    private readonly List<QuorumServer> _taken = [];
    private readonly List<long> _refusals = [];
    private readonly List<StoreFailure> _failures = [];
    private List<QuorumServer>? _mayHaveTaken;
    private long _last;
    private long _token;
    private int _tokens = call.Terms.Tokens;
    private int _written;
    private int _notWritten;
    private int _releasing;
    private bool _othersWait;
    private bool _isSettling;
    private GrantOutcome? _outcome;

    public bool IsDecided => _end.Task.IsCompleted;

    /// <summary>A majority has answered without a decision, and no other call is in progress, so only the remaining servers can decide.</summary>
    private bool OnlyOthersCanTell =>
        Unanswered > 0 && _taken.Count + _refusals.Count >= _majority && (_token != 0 ? _written + _notWritten == _taken.Count : !IsHeld());

    private int Unanswered => servers.Count - _taken.Count - _refusals.Count - _failures.Count;

    public Task<GrantOutcome> RunAsync()
    {
        foreach (var server in servers)
            (extends ? server.Extensions : server.Acquires).Send(new QuorumRequest(call, server, this, QuorumRequestKind.Grant, call.Argument));
        return _end.Task;
    }

    /// <summary>Ends the request after its timeout.</summary>
    public void GiveUp() => Do(() => End(GrantOutcome.Unavailable(Failure(PoolProbe.Starvation ?? "no majority answered in time"))));

    public void OnReply(QuorumRequest vote, long reply) => Do(() => vote.Kind switch
    {
        QuorumRequestKind.Grant when reply == QuorumScripts.NoMember => OnNoMember(vote.Server),
        QuorumRequestKind.Grant when (extends ? reply != 0 : reply > 0) => OnTaken(vote.Server, reply),
        QuorumRequestKind.Grant => OnRefused(reply),
        QuorumRequestKind.WriteBack => OnWritten(reply != 0),
        _ => OnReleased(),
    });

    public void OnFailure(QuorumRequest vote, StoreFailure failure) => Do(() => vote.Kind switch
    {
        QuorumRequestKind.Grant => OnVoteFailed(vote.Server, failure),
        QuorumRequestKind.WriteBack => OnWritten(isWritten: false),
        _ => OnReleased(),
    });

    private void Do(Func<List<(QuorumServer Server, QuorumRequestKind Kind)>?> transition)
    {
        List<(QuorumServer Server, QuorumRequestKind Kind)>? sent;
        GrantOutcome? end;
        lock (_gate)
        {
            sent = transition();
            end = _releasing == 0 || _outcome is not { What: GrantOutcome.Kind.Split } ? _outcome : null;
        }

        foreach (var (server, kind) in sent ?? [])
        {
            if (kind == QuorumRequestKind.WriteBack)
                server.WriteBacks.Send(new QuorumRequest(call, server, this, kind, string.Create(CultureInfo.InvariantCulture, $"{_id} {_token + _tokens - 1}")));
            else
                server.Releases.Send(new QuorumRequest(call, server, this, kind, _id));
        }

        if (end is { } outcome)
            _end.TrySetResult(outcome);
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? OnTaken(QuorumServer server, long reply)
    {
        if (_outcome is { } outcome)
        {
            if (KeepsVotes(outcome))
                return null;
            _releasing++;
            return [(server, QuorumRequestKind.Release)];
        }

        var last = Math.Abs(reply);
        _othersWait |= reply < 0;
        _taken.Add(server);
        if (_token != 0)
            return last <= _token ? [(server, QuorumRequestKind.WriteBack)] : OnWritten(isWritten: false);

        _last = Math.Max(_last, last);
        if (_taken.Count < _majority)
            return Decide();
        var now = (clock.Provider.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        _token = Math.Max(_last, now);

        // If all servers lose their counters, the clock must have passed every token by the end of their hold-off.
        _tokens = (int)Math.Clamp(now + (long)(rejoin.HoldOff.TotalMicroseconds / 2) - _token, 1, _tokens);
        return [.. _taken.Select(taken => (taken, QuorumRequestKind.WriteBack))];
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? OnRefused(long reply)
    {
        _refusals.Add(-reply);
        return Decide();
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? OnNoMember(QuorumServer server)
    {
        rejoin.Begin(server);
        return OnUnanswered(new StoreFailure($"{server.Name} has lost its data and is held off", mayHaveRun: false, innerException: null) { IsLasting = true });
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? OnVoteFailed(QuorumServer server, StoreFailure failure)
    {
        if (failure.MayHaveRun && _outcome is null)
            (_mayHaveTaken ??= []).Add(server);
        else if (failure.MayHaveRun && !KeepsVotes(_outcome!.Value))
            server.Unanswered.Add(call.Keys, _id);
        return OnUnanswered(new StoreFailure($"{server.Name}: {failure.Message}", failure.MayHaveRun, failure) { IsLasting = failure.IsLasting });
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? OnUnanswered(StoreFailure failure)
    {
        _failures.Add(failure);
        return Decide();
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? OnWritten(bool isWritten)
    {
        _written += isWritten ? 1 : 0;
        _notWritten += isWritten ? 0 : 1;
        return Decide();
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? OnReleased()
    {
        _releasing--;
        return null;
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? Decide()
    {
        if (_outcome is not null)
            return null;
        if (_written >= _majority)
            return End(GrantOutcome.Granted(_token, _tokens, _othersWait));
        if (!extends && OnlyOthersCanTell)
        {
            // The remaining servers can tell whether another caller has the lock or we have it after all. But they may
            // not answer.
            if (!_isSettling)
                _ = SettleAsync();
            return null;
        }

        if (_taken.Count - _notWritten + Unanswered >= _majority)
            return null;
        if (_token != 0)
            return End(NotWritten());
        if (_taken.Count + _refusals.Count is var answered && answered < _majority)
            return answered + Unanswered >= _majority ? null : End(GrantOutcome.Unavailable(Failure("too few answered")));
        return End(IsHeld() ? GrantOutcome.Held(FreeIn()) : GrantOutcome.Split());
    }

    private List<(QuorumServer Server, QuorumRequestKind Kind)>? End(GrantOutcome outcome)
    {
        if (_outcome is not null)
            return null;
        _outcome = outcome;
        if (KeepsVotes(outcome))
            return null;
        _mayHaveTaken?.ForEach(server => server.Unanswered.Add(call.Keys, _id));
        _releasing = _taken.Count;
        return [.. _taken.Select(taken => (taken, QuorumRequestKind.Release))];
    }

    // A lease that could not be extended may still have a holder. Its coordinator releases it.
    private bool KeepsVotes(GrantOutcome outcome) => extends || outcome.What == GrantOutcome.Kind.Granted;

    /// <summary>Waits a short time for the remaining servers, and then decides without them.</summary>
    private async Task SettleAsync()
    {
        _isSettling = true;
        var patience = (clock.Now - _began) * SettleTimeout;
        await Task.Delay(patience > MinSettleTime ? patience : MinSettleTime, clock.Provider).ConfigureAwait(false);
        Do(() =>
        {
            _isSettling = false;
            if (!OnlyOthersCanTell)
                return null;
            return End(_token != 0 ? NotWritten() : GrantOutcome.Split());
        });
    }

    // A caller that asks for the state of its own lease must not conclude that it is lost.
    private GrantOutcome NotWritten()
    {
        var failure = Failure("the token could not be written back to a majority");
        return extends ? GrantOutcome.Unavailable(failure) : GrantOutcome.Split(failure);
    }

    // Another caller has a majority. If the caller asks for its own lease, a majority of servers does not have it.
    private bool IsHeld() => extends
        ? _refusals.Count >= _majority
        : _refusals.Count > 0 && _refusals.CountBy(static refusal => refusal >> MillisecondBits).Max(static votes => votes.Value) >= _majority;

    // The time until enough of the refusing servers are free to form a majority with those that are free already.
    private long FreeIn()
    {
        if (extends)
            return 0;
        var left = _refusals.ConvertAll(static refusal => refusal & ((1L << MillisecondBits) - 1));
        left.Sort();
        return left[Math.Clamp(_majority - _taken.Count - 1, 0, left.Count - 1)];
    }

    private StoreFailure Failure(string what) => new(
        $"{what}: of {servers.Count} servers {_taken.Count} took the lock, {_refusals.Count} did not, and {_failures.Count + Unanswered} gave no answer"
        + (_failures.Count > 0 ? $" ({string.Join("; ", _failures.Select(static failure => failure.Message).Distinct(StringComparer.Ordinal))})" : ""),
        mayHaveRun: Unanswered > 0 || _failures.Exists(static failure => failure.MayHaveRun),
        _failures.FirstOrDefault())
    {
        IsLasting = _failures.Count(static failure => failure.IsLasting) > servers.Count - _majority,
    };
}
