using RedisLocking.Core.Locks;

namespace RedisLocking.Server.Events;

/// <summary>
/// Combines two sources into one sequence of events: the messages of replicas, which are exact and fast but may arrive in any order,
/// and polls of the store, which see all leases, but later. Each lease begins once and ends once.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item>A grant of a lock that only one holder can have proves that earlier leases have ended, even without a message.</item>
/// <item>A lease that has ended does not begin again, because the message of its grant may arrive after that of its release.</item>
/// <item>A poll proves nothing about a lease that became known after the poll began. A lease younger than <see cref="Settling"/> is left to its
/// message, which contains more (token and wait).</item>
/// </list>
/// </remarks>
internal sealed class HeldLeases(KnownLeases leases, LostLeases lost, Action<LockEvent> tell)
{
    /// <summary>How long a message may take.</summary>
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(1);

    /// <summary>How long the end of a lease is remembered at least.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    /// <summary>The largest number of known leases. Above it, all are forgotten, and the next poll starts from the beginning.</summary>
    public const int MostKnown = 50_000;

    private readonly Lock _gate = new();
    private readonly RecentTimes _ended = new(Memory);
    private readonly RecentTimes _lastEnds = new(Memory);
    private bool _hasLooked;

    /// <summary>Applies an event of a replica.</summary>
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
    /// <param name="began">When the poll began.</param>
    /// <param name="now">When it ended.</param>
    public void Look(IEnumerable<LockInfo> locks, DateTimeOffset began, DateTimeOffset now)
    {
        lock (_gate)
        {
            TurnOver(now);
            var seen = locks.SelectMany(one => one.Holders.Select(holder => (one, holder))).DistinctBy(pair => pair.holder.LeaseId, StringComparer.Ordinal).ToList();
            var there = seen.Select(pair => pair.holder.LeaseId).ToHashSet(StringComparer.Ordinal);

            // If a lock has more holders than are listed, it is unknown which of them have ended.
            var unclear = locks.Where(one => one.HolderCount > one.Holders.Count).DistinctBy(one => one.Name).ToDictionary(one => one.Name.Value, StringComparer.Ordinal);
            foreach (var known in leases.All.Where(known => known.HeardOf < began && !there.Contains(known.Id) && !unclear.ContainsKey(known.Name)).ToList())
                EndUnheard(known, now);
            foreach (var (one, holder) in seen)
                See(one, holder, now);
            leases.CorrectFor(unclear.Values);
            _hasLooked = true;
        }
    }

    /// <summary>There are too many locks to poll. Forgets the leases, and reports only the events of replicas.</summary>
    /// <param name="first">The locks that the poll has read. Their leases count as held until the next poll.</param>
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

        if (_ended.Has(holder.LeaseId) || LeaseIdText.IsReleased(holder.LeaseId) || (_hasLooked && holder.Since > now - Settling))
            return;
        var grant = new LockEvent(LockEventType.Granted, one.Name.Value, now, FormOf(one, holder), holder.LeaseId, holder.Owner);
        if (_hasLooked)
            Begin(grant, holder.LeaseId, now + holder.ExpiresIn);
        else // It may be from the replicas before a deployment, and the crash of its holder must still count.
            Remember(new KnownLease(holder.LeaseId, grant) { Expires = now + holder.ExpiresIn, IsOfService = true });
    }

    private void Begin(LockEvent grant, string id, DateTimeOffset? expires)
    {
        var lease = new KnownLease(id, grant) { Expires = expires };
        var before = grant.IsExclusive ? leases.Of(grant.Name) : [];

        // The message of a grant may arrive after that of the next one. Its lease is then the one that has ended.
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

    /// <summary>A lease has ended without a message.</summary>
    private void EndUnheard(KnownLease known, DateTimeOffset now)
    {
        Forget(known.Id, known.Name, now);
        lost.Vanished(known);
        var type = known.Expires <= now ? LockEventType.Expired : LockEventType.Released;
        tell(new LockEvent(type, known.Name, now, known.Form, known.Id, known.Owner, known.Token));
    }

    // A waiter may have been reported as the next holder already. Its token is greater.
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
