using RedisLocking.Diagnostics;

namespace RedisLocking.Server.Events;

/// <summary>Decides which leases of clients have ended without a release. The store only shows that a lease is gone.</summary>
/// <remarks>
/// <para>
/// A lease that is gone is a suspect for <see cref="Grace"/>, because the message of its release may still be on its way from another
/// replica. Without that message, it is lost if one of these holds:
/// </para>
/// <list type="bullet">
/// <item>Its client has used the handle, and got a 410.</item>
/// <item>The service granted it, or it was held when this replica started, and its TTL has passed. Such a client may never come back.</item>
/// <item>An administrator took the lock away through the service.</item>
/// </list>
/// <para>Any other lease may have been released by an application that has its handle, which sends no message.</para>
/// </remarks>
internal sealed class LostLeases(TimeProvider time)
{
    /// <summary>How long the message of a release is waited for. It is long enough for a replica that stalls for a second.</summary>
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

        /// <summary>It was gone before its TTL had passed, and its client has not come back yet.</summary>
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

    /// <summary>An administrator took the lock away. The next holder may have been reported before.</summary>
    public void Forced(string name)
    {
        lock (_gate)
            _forced.Note(name, time.GetUtcNow());
    }

    /// <summary>A poll, another grant or a forced release shows that a lease is gone.</summary>
    public void Vanished(KnownLease lease)
    {
        if (!LeaseKind.IsDetached(lease.Id))
            return;
        var now = time.GetUtcNow();
        var isEarly = !lease.MayHaveExpiredAt(now);
        Add(lease.Id, new Suspect(lease.Name, lease.Owner, now, isEarly, IsLostUnlessReleased: lease.IsOfService && !isEarly));
    }

    /// <summary>A client has found its lease gone.</summary>
    /// <param name="lease">The lease of the handle.</param>
    /// <param name="known">What this replica knows of it. Null if it is unknown, or has vanished before.</param>
    public void Missed(IDetachedLease lease, KnownLease? known)
    {
        var now = time.GetUtcNow();
        Add(lease.LeaseId, new Suspect(lease.Name.Value, lease.Owner, now, IsEarly: known?.MayHaveExpiredAt(now) == false, IsLostUnlessReleased: true));
    }

    /// <summary>Decides about the suspects whose grace is over. Returns each lost lease once.</summary>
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
                    lost.Add(new LostLease(id, suspect.Name, suspect.Owner, isForced ? LockResults.Forced : suspect.IsEarly ? LockResults.Refused : LockResults.Expired));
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

/// <summary>A lease that has ended without a release.</summary>
/// <param name="Id">The id of the lease.</param>
/// <param name="Name">The lock.</param>
/// <param name="Owner">The label of the owner. Null if there is none.</param>
/// <param name="Reason">The value of the tag in metrics.</param>
internal sealed record LostLease(string Id, string Name, string? Owner, string Reason);
