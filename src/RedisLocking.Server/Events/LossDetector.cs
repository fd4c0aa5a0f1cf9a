using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>
/// Determines which leases of the service's clients were lost instead of being released. The store shows only that a lease no longer exists, not why.
/// </summary>
/// <remarks>
/// <para>
/// A missing lease is first tracked as a <em>suspect</em> for <see cref="GracePeriod"/>, because its release message might still be in flight from
/// another service instance. If no message arrives, the lease counts as lost in each of these cases:
/// </para>
/// <list type="bullet">
/// <item>Its client used the handle and received 410 Gone.</item>
/// <item>
/// It has expired, and was either acquired through the service or found by the first poll, which can't determine a lease's origin. Its client might have
/// crashed, in which case it never uses the handle again.
/// </item>
/// <item>An administrator force-released the lock through the service.</item>
/// </list>
/// <para>Other leases aren't counted, because an application that has the handle can release a lease directly in the store, without a message.</para>
/// </remarks>
internal sealed class LossDetector(TimeProvider time)
{
    /// <summary>How long to wait for a release message. It's long enough for an instance that stalls for a second.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(3);

    private const int MaxSuspects = 50_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Suspect> _suspects = new(StringComparer.Ordinal);
    private readonly RecentLeaseCache<LeaseOutcome> _outcomes = new();
    private readonly RecentTimeCache _forcedTimesByName = new(GracePeriod * 3);

    private enum LeaseOutcome
    {
        Released,
        Lost,

        /// <summary>The lease disappeared before it expired, and its client hasn't used the handle since.</summary>
        EndedEarly,
    }

    public bool IsReleased(string leaseId)
    {
        lock (_gate)
            return _outcomes.Find(leaseId) == LeaseOutcome.Released;
    }

    public void RecordRelease(string leaseId)
    {
        lock (_gate)
        {
            _suspects.Remove(leaseId);
            _outcomes.Set(leaseId, LeaseOutcome.Released);
        }
    }

    /// <summary>Records that a lock was force-released. This also applies to existing suspects, because the next holder might be reported first.</summary>
    public void RecordForcedRelease(string name)
    {
        lock (_gate)
            _forcedTimesByName.Set(name, time.GetUtcNow());
    }

    /// <summary>Records that a poll, another acquisition or a forced release has shown that a lease no longer exists.</summary>
    public void RecordMissing(KnownLease lease)
    {
        if (!LeaseKind.IsDetached(lease.Id))
            return;
        var now = time.GetUtcNow();
        var isEarly = !lease.MayHaveExpiredAt(now);
        AddSuspect(lease.Id, new Suspect(lease.Name, lease.Owner, now, isEarly, IsLostUnlessReleased: lease.IsFromService && !isEarly));
    }

    /// <summary>Records that a client used a lease that is no longer valid.</summary>
    /// <param name="lease">The lease of the handle.</param>
    /// <param name="known">The tracked lease, or null if it was never tracked or has already been removed.</param>
    public void RecordGone(IDetachedLease lease, KnownLease? known)
    {
        var now = time.GetUtcNow();
        var isEarly = known is not null && !known.MayHaveExpiredAt(now);
        AddSuspect(lease.LeaseId, new Suspect(lease.Name.Value, lease.Owner, now, isEarly, IsLostUnlessReleased: true));
    }

    /// <summary>Resolves the suspects whose grace period has elapsed. Each lost lease is returned once.</summary>
    public List<LostLease> CollectLost()
    {
        List<LostLease> lost = [];
        var now = time.GetUtcNow();
        lock (_gate)
        {
            var dueSuspects = _suspects.Where(pair => now - pair.Value.Since >= GracePeriod).ToList();
            foreach (var (id, suspect) in dueSuspects)
            {
                _suspects.Remove(id);

                // Accept a forced release from up to one grace period before the lease was found missing, because events can be delayed or reordered.
                var isForced = _forcedTimesByName.TryFind(suspect.Name, out var forcedAt) && forcedAt >= suspect.Since - GracePeriod;
                if (isForced || suspect.IsLostUnlessReleased)
                {
                    _outcomes.Set(id, LeaseOutcome.Lost);
                    lost.Add(new LostLease(id, suspect.Name, suspect.Owner, GetLossReason(suspect, isForced)));
                }
                else if (suspect.IsEarly)
                {
                    _outcomes.Set(id, LeaseOutcome.EndedEarly);
                }
            }

            _forcedTimesByName.Rotate(now);
        }

        return lost;
    }

    private static string GetLossReason(Suspect suspect, bool isForced)
    {
        if (isForced)
            return LockResults.Forced;
        return suspect.IsEarly ? LockResults.Refused : LockResults.Expired;
    }

    /// <summary>Starts the grace period of a missing lease, or updates its existing suspect. Ignores a lease whose outcome is final.</summary>
    private void AddSuspect(string id, Suspect suspect)
    {
        lock (_gate)
        {
            var outcome = _outcomes.Find(id);
            if (outcome is LeaseOutcome.Released or LeaseOutcome.Lost)
                return;
            if (outcome == LeaseOutcome.EndedEarly)
                suspect = suspect with { IsEarly = true };

            if (_suspects.TryGetValue(id, out var existing))
                _suspects[id] = existing with { IsLostUnlessReleased = existing.IsLostUnlessReleased || suspect.IsLostUnlessReleased };
            else if (_suspects.Count < MaxSuspects)
                _suspects.Add(id, suspect);
        }
    }

    /// <summary>Represents a missing lease during its grace period.</summary>
    /// <param name="Name">The lock.</param>
    /// <param name="Owner">The owner label, or null if there is none.</param>
    /// <param name="Since">The start of the grace period.</param>
    /// <param name="IsEarly">Whether the lease disappeared before it could have expired.</param>
    /// <param name="IsLostUnlessReleased">Whether the lease counts as lost if no release message arrives, even without a forced release.</param>
    private sealed record Suspect(string Name, string? Owner, DateTimeOffset Since, bool IsEarly, bool IsLostUnlessReleased);
}

/// <summary>Represents a lease that ended without a release.</summary>
/// <param name="Id">The ID of the lease.</param>
/// <param name="Name">The lock.</param>
/// <param name="Owner">The owner label, or null if there is none.</param>
/// <param name="Reason">The reason, as the value of a metric tag.</param>
internal sealed record LostLease(string Id, string Name, string? Owner, string Reason);
