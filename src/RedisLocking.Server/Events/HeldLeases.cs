using RedisLocking.Core.Locks;

namespace RedisLocking.Server.Events;

/// <summary>
/// Merges two sources into one event sequence. Messages from service instances are exact and fast, but can arrive in any order. Polls of the store see all
/// leases, but later. The start and the end of each lease are reported once.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>The acquisition of an exclusive lock proves that its previous leases are no longer valid, even if no message reported that.</item>
/// <item>An ended lease is never started again, because its acquisition message can arrive after its release message.</item>
/// <item>
/// A poll proves nothing about a lease that became known after the poll started. A poll skips a lease that is younger than <see cref="Settling"/>, because
/// the lease's message also contains the fencing token and the wait time.
/// </item>
/// </list>
/// </remarks>
internal sealed class HeldLeases(KnownLeases leases, LostLeases lost, Action<LockEvent> tell)
{
    /// <summary>The time that is allowed for the delivery of a message.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);

    /// <summary>The minimum time for which an ended lease is remembered.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of tracked leases. At the limit, all leases are discarded, and the next poll starts over.</summary>
    public const int MostKnown = 50_000;

    private readonly Lock _gate = new();
    private readonly RecentTimes _ended = new(Memory);
    private readonly RecentTimes _lastEnds = new(Memory);
    private bool _hasLooked;

    /// <summary>Applies an event that a service instance reported.</summary>
    public void Apply(LockEvent one)
    {
        lock (_gate)
        {
            TurnOver(one.At);
            switch (one.Type)
            {
                case LockEventType.Granted or LockEventType.HandedOff when one.LeaseId is { } id:
                    if (!_ended.Has(id) && leases.Find(id) is null)
                        Begin(one, id, one.At + (one.ExpiresIn is { } seconds ? TimeSpan.FromSeconds(seconds) : null));
                    break;

                case LockEventType.Forced:
                    EndForced(one);
                    tell(one);
                    break;

                case LockEventType.Released or LockEventType.Expired when one.LeaseId is { } id:
                    if (_ended.Has(id))
                        break;
                    Forget(id, one.Name, one.At);
                    tell(one);
                    break;

                default:
                    tell(one);
                    break;
            }
        }
    }

    /// <summary>Applies the result of a poll of all locks.</summary>
    /// <param name="locks">The held locks.</param>
    /// <param name="began">The time when the poll started.</param>
    /// <param name="now">The time when the poll completed.</param>
    public void Look(IEnumerable<LockInfo> locks, DateTimeOffset began, DateTimeOffset now)
    {
        lock (_gate)
        {
            TurnOver(now);
            var seen = locks
                .SelectMany(info => info.Holders.Select(holder => (info, holder)))
                .DistinctBy(pair => pair.holder.LeaseId, StringComparer.Ordinal)
                .ToList();
            var there = seen.Select(pair => pair.holder.LeaseId).ToHashSet(StringComparer.Ordinal);

            // If a lock has more holders than the poll lists, it is unknown which of its leases still exist.
            var unclear = locks
                .Where(info => info.HolderCount > info.Holders.Count)
                .DistinctBy(info => info.Name)
                .ToDictionary(info => info.Name.Value, StringComparer.Ordinal);
            var missing = leases.All.Where(known => known.HeardOf < began && !there.Contains(known.Id) && !unclear.ContainsKey(known.Name)).ToList();
            foreach (var known in missing)
                EndUnheard(known, now);
            foreach (var (info, holder) in seen)
                See(info, holder, now);
            leases.CorrectFor(unclear.Values);
            _hasLooked = true;
        }
    }

    /// <summary>Discards the tracked leases because there are too many locks to poll. Only messages produce events afterward.</summary>
    /// <param name="first">The locks that the poll has read. The metric counts their leases as held until the next poll.</param>
    public void GiveUpLooking(IEnumerable<LockInfo> first)
    {
        lock (_gate)
        {
            ForgetAll();
            leases.CorrectFor(first);
        }
    }

    public KnownLease? Find(string id)
    {
        lock (_gate)
            return leases.Find(id);
    }

    private void See(LockInfo one, LockHolder holder, DateTimeOffset now)
    {
        if (leases.Find(holder.LeaseId) is { } known)
        {
            known.Expires = now + holder.ExpiresIn;
            return;
        }

        var hasEnded = _ended.Has(holder.LeaseId) || LeaseIdText.IsReleased(holder.LeaseId);
        var isMessagePending = _hasLooked && holder.Since > now - Settling;
        if (hasEnded || isMessagePending)
            return;
        var grant = new LockEvent(LockEventType.Granted, one.Name.Value, now, FormOf(one, holder), holder.LeaseId, holder.Owner);
        if (_hasLooked)
            Begin(grant, holder.LeaseId, now + holder.ExpiresIn);
        else // The first poll can find leases from the instances before a deployment. A crash of their holders must still count as a loss.
            Remember(new KnownLease(holder.LeaseId, grant) { Expires = now + holder.ExpiresIn, IsOfService = true });
    }

    private void Begin(LockEvent grant, string id, DateTimeOffset? expires)
    {
        var lease = new KnownLease(id, grant) { Expires = expires };
        var before = grant.IsExclusive ? leases.Of(grant.Name) : [];

        // Messages can arrive out of order. If a newer lease is already known, this lease is the outdated one.
        if (Array.Exists(before, other => other.Token > grant.Token))
        {
            tell(grant);
            lost.Vanished(lease);
            return;
        }

        foreach (var other in before)
            EndUnheard(other, grant.At);

        var waitedSince = grant.At - TimeSpan.FromSeconds(grant.Waited ?? 0);
        var isHandedOff = grant.Waited is null or > 0 && _lastEnds.TryFind(grant.Name, out var ended) && ended >= waitedSince;
        Remember(lease);
        tell(isHandedOff ? grant with { Type = LockEventType.HandedOff } : grant);
    }

    private void Remember(KnownLease lease)
    {
        if (leases.Count >= MostKnown)
            ForgetAll();
        leases.Add(lease);
    }

    /// <summary>Reports the end of a lease for which no message was received.</summary>
    private void EndUnheard(KnownLease known, DateTimeOffset now)
    {
        Forget(known.Id, known.Name, now);
        lost.Vanished(known);
        var type = known.Expires <= now ? LockEventType.Expired : LockEventType.Released;
        tell(new LockEvent(type, known.Name, now, known.Form, known.Id, known.Owner, known.Token));
    }

    // Skip leases with a greater fencing token, because the next holder might have been reported already.
    private void EndForced(LockEvent forced)
    {
        foreach (var known in leases.Of(forced.Name).Where(known => !(known.Token > forced.Token)))
        {
            Forget(known.Id, known.Name, forced.At);
            lost.Vanished(known);
        }

        _lastEnds.Note(forced.Name, forced.At);
    }

    private void Forget(string id, string name, DateTimeOffset now)
    {
        _ended.Note(id, now);
        _lastEnds.Note(name, now);
        leases.Remove(id);
    }

    private void ForgetAll()
    {
        leases.Clear();
        _hasLooked = false;
    }

    private void TurnOver(DateTimeOffset now)
    {
        _ended.TurnOver(now);
        _lastEnds.TurnOver(now);
    }

    private static LockForm FormOf(LockInfo one, LockHolder holder) => (one.Type, holder.Mode) switch
    {
        (LockType.Semaphore, _) => LockForm.Semaphore,
        (LockType.ReadWrite, LockMode.Read) => LockForm.Read,
        (LockType.ReadWrite, _) => LockForm.Write,
        (LockType.Election, _) => LockForm.Election,
        _ => LockForm.Mutex,
    };
}
