using RedisLocking.Contention;

namespace RedisLocking.Simulation.Tests.Model;

/// <summary>
/// The scripts of <c>Permits/</c>, for a semaphore whose providers agree on its size. Readers, whose ids end with <c>r</c>, share one permit.
/// </summary>
internal sealed class PermitModel(IServer server, int permits) : LockModel(server)
{
    private readonly Dictionary<string, long> _members = [];
    private long _keyEnds;

    public override IEnumerable<(string Id, long Ends)> Holders => Members.Where(member => member.Value > Now).Select(member => (member.Key, member.Value));

    public override bool HasRoomForHead => Admits(Waiters.FirstOrDefault(), Holders.Select(holder => holder.Id));

    /// <summary>An expired lease stays in the set, and can be renewed, until a script looks for room.</summary>
    private Dictionary<string, long> Members
    {
        get
        {
            if (Now >= _keyEnds)
                _members.Clear();
            return _members;
        }
    }

    private long FirstLeft => Members.Count == 0 ? 0 : _members.Values.Min() - Now;

    public override long? EndOf(string id) => Members.TryGetValue(id, out var ends) && ends > Now ? ends : null;

    public override long Acquire(string id, long ttl, int tokens, bool joins)
    {
        HandOff();
        if (HasRoom(id) && !HasWaiters)
            return Grant(id, ttl, tokens).Number;

        var left = Math.Max(FirstLeft, 1);
        if (!joins)
            return -left;
        Enqueue(id, joins: true, inFront: false, front: 1);
        var queued = Queued(id, left);
        return -(left + ((1L << 28) * ((queued.Result == AskResult.Queued ? 2 : 1) + (4 * queued.InFront))));
    }

    public override AskReply Ask(string id, long ttl, int tokens, bool joins, bool inFront)
    {
        if ((HasRoom(id) && joins && !HasWaiters) || Members.ContainsKey(id))
            return Grant(id, ttl, tokens);
        if (!Enqueue(id, joins, inFront, front: 1))
            return default;

        HandOff();
        return Members.ContainsKey(id) ? Grant(id, ttl, tokens) : Queued(id, FirstLeft);
    }

    public override long Renew(string id, long ttl)
    {
        if (!Members.TryGetValue(id, out var ends))
            return 0;
        Hold(id, Math.Max(ends, Now + ttl));
        return 1;
    }

    public override long Extend(string id, long ttl, int tokens) => Renew(id, ttl) == 0 ? 0 : HasWaitersOfOthers(id) ? -Reserve(tokens) : Reserve(tokens);

    public override long Release(string id) => !Members.Remove(id) ? 0 : HandOff() ? 2 : 1;

    public override long Leave(string id)
    {
        Dequeue(id);
        var held = Members.Remove(id);
        HandOff();
        return held ? 1 : 0;
    }

    public override void Evict() => _members.Clear();

    protected override (long Left, bool Alerts)? Obstacle(string id, Place? head) => (head is not null && IsGone(head)) || HasRoom(Waiters.First())
        ? null
        : (FirstLeft, head is not null && SendsAlerts(head.Id) && _members.Keys.All(SendsAlerts) && !HasRoom(id));

    protected override bool TryReplace(string id, string released, long ends, out bool hasMark)
    {
        hasMark = true;
        if (!Members.Remove(id))
            return false;
        _members[released] = ends;
        _keyEnds = _members.Values.Max();
        return true;
    }

    private static bool IsReader(string? id) => id is [.., 'r'];

    private bool Admits(string? id, IEnumerable<string> holders) => holders.Count() < permits || (IsReader(id) && holders.All(IsReader));

    private bool HasRoom(string asking)
    {
        foreach (var (id, ends) in Members)
        {
            if (ends <= Now)
                _members.Remove(id);
        }

        return Admits(asking, _members.Keys);
    }

    private AskReply Grant(string id, long ttl, int tokens)
    {
        Hold(id, Now + ttl);
        return Granted(Reserve(tokens));
    }

    private void Hold(string id, long ends)
    {
        _keyEnds = Members.Count == 0 ? ends : Math.Max(_keyEnds, ends);
        _members[id] = ends;
    }

    private bool HandOff()
    {
        var before = LastToken;
        while (Head() is { } head && HasRoom(head))
        {
            HandTo(head);
            Hold(head, Now + Claim);
        }

        if (LastToken != before)
            Alert();
        return LastToken != before;
    }
}
