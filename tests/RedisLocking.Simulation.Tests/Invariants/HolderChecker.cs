using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>
/// Checks the guarantees for holders: a lock is exclusive, a holder is notified of a loss first, and a lock stays held while nothing fails or while its
/// provider closes.
/// </summary>
internal sealed class HolderChecker(Run run)
{
    private readonly Dictionary<RedisLease, (int Version, TimeSpan? ExpiresAt)> _expirations = [];

    private Scenario Scenario => run.Scenario;

    /// <summary>Returns when the lock expires for the ID on a majority of the servers, or null if the ID doesn't hold the lock.</summary>
    public static TimeSpan? GetExpiration(Run run, string key, string id)
    {
        var expirations = Array.ConvertAll<Server, TimeSpan?>(run.Servers, server =>
        {
            var match = server.Keys[key]?.Holders.FirstOrDefault(holder => SimulatedLeaseId.RepresentsLease(holder.Id, id));
            return match is { Id: not null } found ? server.ToProcessTime(found.ExpiresAt) : null;
        });

        // Null sorts first, so the median is the latest time that a majority reaches.
        Array.Sort(expirations);
        return expirations[expirations.Length / 2];
    }

    // A running holder might watch only its cancellation token, so the engine must signal it. A paused holder can only check the clock when it resumes.
    public static bool ConsidersHeld(Process process, RedisLease lease)
    {
        if (process.HasExited || !lease.IsHeld)
            return false;

        var hasExpiredWhilePaused = process.IsPaused && lease.Entry.IsInvalid;
        return !hasExpiredWhilePaused;
    }

    public void Check()
    {
        foreach (var tenure in run.Checks.OpenTenures)
        {
            foreach (var part in tenure.Parts)
            {
                if (tenure.IsDowngrading)
                    continue;
                if (ConsidersHeld(tenure.Process, part))
                    CheckAgainstRedis(tenure, part);
                else if (WasInterruptedByShutdown(part))
                    CheckStillInRedis(tenure, part);
            }
        }
    }

    public void OnGranted(Tenure granted)
    {
        foreach (var part in granted.Parts)
        {
            // The first locks of AllOf have waited for the last one, and a downgrade continues an existing lease.
            var isNew = granted is { Parts.Length: 1, Attempt: { CompletedAt: null, Request.Session: null } };
            if (isNew && part.Entry.IsInvalid && granted.Process.ClosingSince is null)
                throw new InvariantViolationException($"a lock has no conflicting holders: {granted.Attempt.Worker.Name} got a lease that had already expired");
            if (ConsidersHeld(granted.Process, part))
                CheckExclusion(granted, part);
        }
    }

    public void CheckWasNotLost(Tenure tenure)
    {
        var lost = Array.Find(tenure.Parts, part => part.Entry.WasLost && part.Entry.Loss != LossCause.MaxHold);
        if (lost is not null && MustNotLoseLease(tenure))
        {
            throw new InvariantViolationException(
                $"a lease is not lost without a fault: {tenure.Attempt.Worker.Name} lost its lease, because {lost.Entry.Loss.Description}");
        }
    }

    public void CheckRelease(Tenure tenure, bool wasHeld)
    {
        if (!wasHeld && MustNotLoseLease(tenure) && Scenario.MaxHold is null)
            throw new InvariantViolationException($"a lease is not lost without a fault: the release of {tenure.Attempt.Worker.Name} returned false");
    }

    private static TimeSpan GetTtl(RedisLease lease) => (lease.Entry.Session ?? lease.Entry).Ttl;

    // Closing a session releases its locks, even while their holders are working.
    private static bool WasInterruptedByShutdown(RedisLease lease) =>
        lease.Entry is { HasEnded: true, Session: null } entry && entry.Loss == LossCause.Shutdown;

    // Reaching the memory limit must not lose a lease. Sessions are excluded because they might have been closed.
    private bool MustNotLoseLease(Tenure tenure) =>
        Scenario.HasNoFaultBut(Fault.FullMemory) && !Scenario.StartsTooSlowly && tenure.Attempt.Request.Session is null;

    private void CheckExclusion(Tenure granted, RedisLease part)
    {
        var others = GetCompetingLeases(granted, part);
        var mainPermits = Scenario.Permits ?? 1;
        var permits = part.Name == Request.MainLock ? mainPermits : 1;

        if (others.Count >= permits)
            run.Checks.Releases.OnOverlap([.. others, (granted, part)], permits);

        var holders = others
            .Where(other => ConsidersHeld(other.Tenure.Process, other.Part))
            .Select(other => other.Part)
            .Append(part)
            .ToList();
        if (holders.Count > permits && !holders.Exists(MayHaveSecondHolder))
            throw new InvariantViolationException($"a lock has no conflicting holders: {holders.Count} workers have a valid lease on {part.Name}");
    }

    private List<(Tenure Tenure, RedisLease Part)> GetCompetingLeases(Tenure granted, RedisLease part)
    {
        var competing =
            from tenure in run.Checks.OpenTenures
            from other in tenure.Parts
            let areBothReaders = tenure.IsReadLease(other) && granted.IsReadLease(part)
            where tenure != granted && other.Name == part.Name && !areBothReaders
            select (Tenure: tenure, Part: other);
        return [.. competing];
    }

    private bool MayHaveSecondHolder(RedisLease lease)
    {
        if (IsNoLongerConfirmed(lease))
            return true;

        // A hold-off prevents a second holder after data loss, but not after the deletion of a single key.
        var wasKeyRecentlyEvicted = run.Now < run.History.LastEviction + GetTtl(lease);
        return WasRecentlyLostByRedis(lease) && (Scenario.HoldOff is null || wasKeyRecentlyEvicted);
    }

    // A session confirms a lease until the lease is one TTL old. If its key is deleted later, only a reconnect or an occasional renewal detects that.
    private bool IsNoLongerConfirmed(RedisLease lease) => lease.Entry.Session is not null && run.History.WasEvictedAfter(GetTtl(lease), lease.Entry.Id);

    // A lease that Redis has lost can remain valid for up to its TTL. A replica's clock keeps running while it takes over.
    private bool WasRecentlyLostByRedis(RedisLease lease) => run.Now < run.History.GetLossTime(lease.Entry) + GetTtl(lease);

    // Don't wait for a second holder to appear, because the network could fail now and allow one.
    private void CheckAgainstRedis(Tenure tenure, RedisLease lease)
    {
        if (!_expirations.TryGetValue(lease, out var cached) || cached.Version != run.History.Version)
        {
            cached = (run.History.Version, GetExpiration(lease.Entry));
            _expirations[lease] = cached;
        }

        if (cached.ExpiresAt > lease.Entry.ExpiresAt || WasRecentlyLostByRedis(lease) || IsNoLongerConfirmed(lease))
            return;

        var redisState = cached.ExpiresAt is { } expiresAt ? $"retains it until {expiresAt.TotalMilliseconds:0} ms" : "no longer has it";
        throw new InvariantViolationException(
            $"a holder is notified before its lock expires: {tenure.Attempt.Worker.Name} relies on its lease "
            + $"until {lease.Entry.ExpiresAt.TotalMilliseconds:0} ms, and Redis {redisState}");
    }

    // The holder's code might still be running, so only its release or the TTL is allowed to free the lock.
    private void CheckStillInRedis(Tenure tenure, RedisLease lease)
    {
        if (run.Now < lease.Entry.ExpiresAt && GetExpiration(lease.Entry) is null && !WasRecentlyLostByRedis(lease))
        {
            throw new InvariantViolationException(
                $"a closing provider leaves its locks in Redis: {tenure.Attempt.Worker.Name} is still working without its lock");
        }
    }

    // The lock of a session expires with that session at the latest.
    private TimeSpan? GetExpiration(LockEntry entry)
    {
        var entryExpiration = GetExpiration(run, entry.Keys.Lock, entry.Id);
        if (entry.Session is not { } session)
            return entryExpiration;

        var sessionExpiration = GetExpiration(session);
        return sessionExpiration is null || sessionExpiration < entryExpiration ? sessionExpiration : entryExpiration;
    }
}
