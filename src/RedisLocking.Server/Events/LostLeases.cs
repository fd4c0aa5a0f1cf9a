using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>Determines which client leases ended without a release. The store shows only that a lease no longer exists.</summary>
/// <remarks>
/// <para>
/// A missing lease is a suspect for <see cref="Grace"/>, because its release message might still be in flight from another service instance.
/// If no message arrives, the lease counts as lost in each of these cases:
/// </para>
/// <list type="bullet">
/// <item>Its client used the handle and received 410 Gone.</item>
/// <item>It has expired, and was acquired through the service or held when this instance started. Its client might never return.</item>
/// <item>An administrator force-released the lock through the service.</item>
/// </list>
/// <para>Any other lease might have been released by an application that has its handle, which sends no message.</para>
/// </remarks>
internal sealed class LostLeases(TimeProvider time)
{
    /// <summary>How long to wait for a release message. It's long enough for an instance that stalls for a second.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    private const int MostSuspects = 50_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Suspect> _suspects = new(StringComparer.Ordinal);
    private readonly LeaseMemory<Fate> _fates = new();
    private readonly RecentTimes _forced = new(Grace * 3);

    private enum Fate
    {
        Released,
        Lost,

        /// <summary>The lease disappeared before it expired, and its client hasn't used the handle since.</summary>
        EndedEarly,
    }

    public bool IsReleased(string leaseId)
    {
        lock (_gate)
            return _fates.Find(leaseId) == Fate.Released;
    }

    public void Released(string leaseId)
    {
        lock (_gate)
        {
            _suspects.Remove(leaseId);
            _fates.Note(leaseId, Fate.Released);
        }
    }

    /// <summary>Records that a lock was force-released. The next holder might have been reported already.</summary>
    public void Forced(string name)
    {
        lock (_gate)
            _forced.Note(name, time.GetUtcNow());
    }

    /// <summary>Records that a poll, another acquisition or a forced release has shown that a lease no longer exists.</summary>
    public void Vanished(KnownLease lease)
    {
        if (!LeaseKind.IsDetached(lease.Id))
            return;
        var now = time.GetUtcNow();
        var isEarly = !lease.MayHaveExpiredAt(now);
        Add(lease.Id, new Suspect(lease.Name, lease.Owner, now, isEarly, IsLostUnlessReleased: lease.IsOfService && !isEarly));
    }

    /// <summary>Records that a client used a lease that is no longer valid.</summary>
    /// <param name="lease">The lease of the handle.</param>
    /// <param name="known">The tracked lease, or null if it was never tracked or has already been removed.</param>
    public void Missed(IDetachedLease lease, KnownLease? known)
    {
        var now = time.GetUtcNow();
        Add(lease.LeaseId, new Suspect(lease.Name.Value, lease.Owner, now, IsEarly: known?.MayHaveExpiredAt(now) == false, IsLostUnlessReleased: true));
    }

    /// <summary>Resolves the suspects whose grace period has elapsed. Each lost lease is returned once.</summary>
    public List<LostLease> Decide()
    {
        List<LostLease> lost = [];
        var now = time.GetUtcNow();
        lock (_gate)
        {
            foreach (var (id, suspect) in _suspects.Where(pair => now - pair.Value.Since >= Grace).ToList())
            {
                _suspects.Remove(id);
                var isForced = _forced.TryFind(suspect.Name, out var forcedAt) && forcedAt >= suspect.Since - Grace;
                if (isForced || suspect.IsLostUnlessReleased)
                {
                    _fates.Note(id, Fate.Lost);
                    lost.Add(new LostLease(id, suspect.Name, suspect.Owner, GetLossReason(suspect, isForced)));
                }
                else if (suspect.IsEarly)
                {
                    _fates.Note(id, Fate.EndedEarly);
                }
            }

            _forced.TurnOver(now);
        }

        return lost;
    }

    private static string GetLossReason(Suspect suspect, bool isForced)
    {
        if (isForced)
            return LockResults.Forced;
        return suspect.IsEarly ? LockResults.Refused : LockResults.Expired;
    }

    private void Add(string id, Suspect suspect)
    {
        lock (_gate)
        {
            var fate = _fates.Find(id);
            if (fate is Fate.Released or Fate.Lost)
                return;
            if (_suspects.TryGetValue(id, out var first))
                _suspects[id] = first with { IsLostUnlessReleased = first.IsLostUnlessReleased || suspect.IsLostUnlessReleased };
            else if (_suspects.Count < MostSuspects)
                _suspects.Add(id, fate == Fate.EndedEarly ? suspect with { IsEarly = true } : suspect);
        }
    }

    private sealed record Suspect(string Name, string? Owner, DateTimeOffset Since, bool IsEarly, bool IsLostUnlessReleased);
}

/// <summary>Represents a lease that ended without a release.</summary>
/// <param name="Id">The ID of the lease.</param>
/// <param name="Name">The lock.</param>
/// <param name="Owner">The owner label, or null if there is none.</param>
/// <param name="Reason">The reason, as the value of a metric tag.</param>
internal sealed record LostLease(string Id, string Name, string? Owner, string Reason);
