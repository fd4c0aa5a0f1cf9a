using System.Globalization;
using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Quorum;

/// <summary>Requests a lock from all servers of a quorum, and writes its fencing token back to a majority of them.</summary>
/// <remarks>
/// <list type="number">
/// <item>Each server that grants the lock returns its last fencing token.</item>
/// <item>
/// When a majority has granted the lock, the new token is one more than the greatest of their tokens, and at least the current time in
/// microseconds. It's written back to those servers, and each one verifies that it still has the lease. A server that replies later is
/// included if its last token is smaller.
/// </item>
/// <item>When a majority has stored the token, the lock is acquired.</item>
/// </list>
/// <para>If an acquisition fails, the lock is released on all servers that granted it, including servers that grant it later.</para>
/// <para>
/// Tokens always increase, because a write-back succeeds only on a server that has the lease and whose last token is smaller (see
/// <c>writeback.lua</c>). Each lease ID requests only one vote from each server, so a delayed packet can't acquire the lock again.
/// </para>
/// </remarks>
internal sealed class QuorumAcquire(BatchedCall call, IReadOnlyList<QuorumServer> servers, MonotonicClock clock, bool extends, ServerRejoin rejoin)
    : IAnswerCounter
{
    private const int MillisecondBits = 28;

    // How long to wait for the remaining servers after a majority has responded, as a multiple of the time that the majority took.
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

    /// <summary>
    /// Gets whether only the servers that haven't responded can decide the outcome, because a majority has responded inconclusively
    /// and no write-back is in flight.
    /// </summary>
    private bool OnlyOthersCanTell =>
        Unanswered > 0 && _taken.Count + _refusals.Count >= _majority
        && (_token != 0 ? _written + _notWritten == _taken.Count : !IsHeld());

    private int Unanswered => servers.Count - _taken.Count - _refusals.Count - _failures.Count;

    public Task<GrantOutcome> RunAsync()
    {
        foreach (var server in servers)
            (extends ? server.Extensions : server.Acquires).Send(new QuorumRequest(call, server, this, QuorumRequestKind.Grant, call.Argument));
        return _end.Task;
    }

    /// <summary>Fails the request because it has timed out.</summary>
    public void GiveUp() => Do(() => End(GrantOutcome.Unavailable(Failure(PoolProbe.Starvation ?? "no majority responded in time"))));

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

            // Report a split vote only after its votes are released.
            var isReleasingSplit = _releasing != 0 && _outcome is { What: GrantOutcome.Kind.Split };
            end = isReleasingSplit ? null : _outcome;
        }

        foreach (var (server, kind) in sent ?? [])
        {
            if (kind == QuorumRequestKind.WriteBack)
            {
                var argument = string.Create(CultureInfo.InvariantCulture, $"{_id} {_token + _tokens - 1}");
                server.WriteBacks.Send(new QuorumRequest(call, server, this, kind, argument));
            }
            else
            {
                server.Releases.Send(new QuorumRequest(call, server, this, kind, _id));
            }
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

        // If all servers lose their counters, the clock must have passed every reserved token by the end of their hold-off.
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
        var message = $"{server.Name} has lost its data and is held off";
        return OnUnanswered(new StoreFailure(message, mayHaveRun: false, innerException: null) { IsLasting = true });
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
            // The remaining servers could determine whether this caller or another one has a majority, but they might never respond.
            if (!_isSettling)
                _ = SettleAsync();
            return null;
        }

        var canStillSucceed = _taken.Count - _notWritten + Unanswered >= _majority;
        if (canStillSucceed)
            return null;
        if (_token != 0)
            return End(NotWritten());

        var answered = _taken.Count + _refusals.Count;
        if (answered < _majority)
            return answered + Unanswered >= _majority ? null : End(GrantOutcome.Unavailable(Failure("too few responded")));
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

    // A lease that couldn't be extended might still have a holder, so its coordinator releases it.
    private bool KeepsVotes(GrantOutcome outcome) => extends || outcome.What == GrantOutcome.Kind.Granted;

    /// <summary>Waits briefly for the remaining servers, and then decides without them.</summary>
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

    // A caller that extends its own lease must not conclude from a failed write-back that the lease is lost.
    private GrantOutcome NotWritten()
    {
        var failure = Failure("the token could not be written back to a majority");
        return extends ? GrantOutcome.Unavailable(failure) : GrantOutcome.Split(failure);
    }

    // Returns whether another caller has a majority. For an extension, returns whether a majority of the servers doesn't have the lease.
    private bool IsHeld() => extends
        ? _refusals.Count >= _majority
        : _refusals.Count > 0 && _refusals.CountBy(static refusal => refusal >> MillisecondBits).Max(static votes => votes.Value) >= _majority;

    // Returns the time until enough of the rejecting servers are free to form a majority with the servers that are already free.
    private long FreeIn()
    {
        if (extends)
            return 0;
        var left = _refusals.ConvertAll(static refusal => refusal & ((1L << MillisecondBits) - 1));
        left.Sort();
        return left[Math.Clamp(_majority - _taken.Count - 1, 0, left.Count - 1)];
    }

    private StoreFailure Failure(string what) => new(
        $"{what}: of {servers.Count} servers {_taken.Count} granted the lock, {_refusals.Count} did not, "
        + $"and {_failures.Count + Unanswered} did not respond"
        + (_failures.Count > 0 ? $" ({string.Join("; ", _failures.Select(static failure => failure.Message).Distinct(StringComparer.Ordinal))})" : ""),
        mayHaveRun: Unanswered > 0 || _failures.Exists(static failure => failure.MayHaveRun),
        _failures.FirstOrDefault())
    {
        IsLasting = _failures.Count(static failure => failure.IsLasting) > servers.Count - _majority,
    };
}
