using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>The promises to holders: one at a time, told first of a loss, kept while all works, and a true answer to the release.</summary>
internal sealed class Holders(Run run)
{
    private readonly Dictionary<RedisLease, (int Version, TimeSpan? Ends)> _ends = [];

    private Scenario Scenario => run.Scenario;

    /// <summary>When Redis stops keeping the lock for this id, by a majority of its servers. Null if it does not have the lock.</summary>
    public static TimeSpan? EndOf(Run run, string key, string id)
    {
        var ends = Array.ConvertAll(run.Servers, server =>
            server.Keys[key]?.Holders.FirstOrDefault(holder => History.IsFor(holder.Id, id)) is { Id: not null } found
                ? server.TimeOf(found.Ends) : (TimeSpan?)null);
        Array.Sort(ends);
        return ends[ends.Length / 2];
    }

    // A running holder may only watch its token, so the engine must tell it. A paused one can only look at the clock when it wakes.
    public static bool Believes(Process process, RedisLease lease) => !process.HasEnded && lease.IsHeld && !(process.IsPaused && lease.Hold.IsOver);

    public void Check()
    {
        foreach (var tenure in run.Referee.OpenTenures)
        {
            foreach (var part in tenure.Parts)
            {
                if (!tenure.IsDowngrading && Believes(tenure.Process, part))
                    CheckAgainstRedis(tenure, part);
            }
        }
    }

    public void OnGranted(Tenure granted)
    {
        foreach (var part in granted.Parts)
        {
            // The first locks of AllOf have waited for the last, and a downgrade goes on with a lease that was there before.
            var isNew = granted is { Parts.Length: 1, Attempt: { EndedAt: null, Request.Session: null } };
            if (isNew && part.Hold.IsOver && granted.Process.ClosingSince is null)
                throw new BrokenPromiseException($"one holder: {granted.Attempt.Worker.Name} got a lease that had already ended");
            if (Believes(granted.Process, part))
                CheckOthers(granted, part);
        }
    }

    public void CheckWasKept(Tenure tenure)
    {
        if (Array.Find(tenure.Parts, part => part.Hold.WasLost && part.Hold.Loss != LossCause.MaxHold) is { } lost && MustKeep(tenure))
            throw new BrokenPromiseException($"a long job keeps its lock: {tenure.Attempt.Worker.Name} lost its lease, because {lost.Hold.Loss.Why}");
    }

    public void CheckRelease(Tenure tenure, bool wasHeld)
    {
        if (wasHeld && tenure.Overlapped is { } part && !MayHavePassedUnaware(tenure, part) && !MayBeGrantedAgainUnaware(tenure, part))
            throw new BrokenPromiseException($"a release that answers true was alone: {tenure.Attempt.Worker.Name} had a second holder");
        if (!wasHeld && MustKeep(tenure) && Scenario.MaxHold is null)
            throw new BrokenPromiseException($"a long job keeps its lock: the release of {tenure.Attempt.Worker.Name} answered false");
    }

    private static TimeSpan TtlOf(RedisLease lease) => (lease.Hold.Session ?? lease.Hold).Ttl;

    // A full memory is no reason to lose a lease. A session may have been closed.
    private bool MustKeep(Tenure tenure) => Scenario.HasNoFaultBut(Fault.FullMemory) && !Scenario.StartsTooSlowly && tenure.Attempt.Request.Session is null;

    private void CheckOthers(Tenure granted, RedisLease part)
    {
        var others = (from tenure in run.Referee.OpenTenures
                      from other in tenure.Parts
                      where tenure != granted && other.Name == part.Name && !(tenure.Shares(other) && granted.Shares(part))
                      select (Tenure: tenure, Part: other)).ToList();
        var permits = part.Name == Request.Main ? Scenario.Permits ?? 1 : 1;

        // A session that is closed tells its holders, and releases their leases for them.
        foreach (var other in others.Where(other => permits == 1 && (other.Part.IsHeld || other.Part.Hold.Session is null)))
        {
            // The answer to the earlier grant may arrive later.
            var (tenure, earlier) = other.Part.FencingToken < part.FencingToken ? other : (granted, part);
            tenure.Overlapped = earlier;
        }

        var holders = others.Where(other => Believes(other.Tenure.Process, other.Part)).Select(other => other.Part).Append(part).ToList();
        if (holders.Count > permits && !holders.Exists(MayHaveSecondHolder))
            throw new BrokenPromiseException($"one holder: {holders.Count} workers believe that they have {part.Name}");
    }

    // A hold-off does not help against a single deleted key.
    private bool MayHaveSecondHolder(RedisLease lease) =>
        IsNoLongerConfirmed(lease) || (IsForgotten(lease) && (Scenario.HoldOff is null || run.Now < run.History.LastEviction + TtlOf(lease)));

    // A session confirms a lease until it is a TTL old. If its key is deleted later, only a reconnect or a rare renewal shows that.
    private bool IsNoLongerConfirmed(RedisLease lease) => lease.Hold.Session is not null && run.History.WasEvictedAfter(TtlOf(lease), lease.Hold.Id);

    // A lease that Redis has lost ends within its TTL. A replica's clock does not stand still while it takes over.
    private bool IsForgotten(RedisLease lease) => run.Now < run.History.ForgottenAt(lease.Hold) + TtlOf(lease);

    // This does not wait for a second holder: the network could fail now, and one would come.
    private void CheckAgainstRedis(Tenure tenure, RedisLease lease)
    {
        if (!_ends.TryGetValue(lease, out var known) || known.Version != run.History.Version)
            _ends[lease] = known = (run.History.Version, EndOf(lease.Hold));
        if (known.Ends > lease.Hold.Until || IsForgotten(lease) || IsNoLongerConfirmed(lease))
            return;

        var redis = known.Ends is { } ends ? $"keeps it until {ends.TotalMilliseconds:0} ms" : "no longer has it";
        throw new BrokenPromiseException(
            $"a holder is told first: {tenure.Attempt.Worker.Name} relies on its lease until {lease.Hold.Until.TotalMilliseconds:0} ms, and Redis {redis}");
    }

    private TimeSpan? EndOf(Hold hold)
    {
        var own = EndOf(run, hold.Keys.Lock, hold.Id);
        return hold.Session is not { } session ? own : EndOf(session) is var ofSession && (ofSession is null || ofSession < own) ? ofSession : own;
    }

    // Only the message of the second hand-off tells the holder of it.
    private bool MayBeGrantedAgainUnaware(Tenure tenure, RedisLease part) =>
        run.History.WasQueuedAgain(part.Hold.Id) && !tenure.Process.Messages.Exists(message =>
            message.ArrivedAt < tenure.ReleasedAt && message.Text.Split(' ') is ["v1", var token, _, var id, _]
            && id == part.Hold.Id && long.Parse(token) > part.Hold.Tokens.First);

    // A lock passes on without a call for the budget, which counts from an answer that Redis may have sent before the loss.
    private bool MayHavePassedUnaware(Tenure tenure, RedisLease part) =>
        run.History.ForgottenAt(part.Hold) is { } lost
        && tenure.Process.Answers.Exists(answer => answer.RanAt <= lost && answer.ArrivedAt + Scenario.LocalPassBudget >= tenure.ReleasedAt);
}
