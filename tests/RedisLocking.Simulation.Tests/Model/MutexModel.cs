using RedisLocking.Contention;

namespace RedisLocking.Simulation.Tests.Model;

/// <summary>The scripts of <c>Mutexes/</c>.</summary>
internal sealed class MutexModel(IServer server) : LockModel(server)
{
    private string? _holder;
    private bool _isMarked;
    private long _ends;

    public override IEnumerable<(string Id, long Ends)> Holders => Holder is { } holder ? [(holder, _ends)] : [];

    public override bool HasRoomForHead => Holder is null;

    private string? Holder => Now < _ends ? _holder : null;

    public override long? EndOf(string id) => Holder == id ? _ends : null;

    public override long Acquire(string id, long ttl, int tokens, bool joins)
    {
        if (Holder is not null)
            return Now - _ends;
        (_holder, _isMarked, _ends) = (id, false, Now + ttl);
        return Reserve(tokens);
    }

    public override AskReply Ask(string id, long ttl, int tokens, bool joins, bool inFront)
    {
        if (Holder == id || (Holder is null && joins && !HasWaiters))
            return Grant(id, ttl, tokens, keepsMark: Holder == id);
        if (!Enqueue(id, joins, inFront, front: 0))
            return default;

        if (Holder is not null)
            _isMarked = true;
        else if (HandOff() == id)
            return Grant(id, ttl, tokens, keepsMark: false);
        return Queued(id, _ends - Now);
    }

    public override long Renew(string id, long ttl)
    {
        if (Holder != id)
            return 0;
        _ends = Math.Max(_ends, Now + ttl);
        return 1;
    }

    public override long Extend(string id, long ttl, int tokens)
    {
        if (Holder != id)
            return 0;
        _ends = Now + ttl;
        return _isMarked ? -Reserve(tokens) : Reserve(tokens);
    }

    public override long Release(string id)
    {
        if (Holder != id)
            return 0;
        _holder = null;
        return _isMarked && HandOff() is not null ? 2 : 1;
    }

    public override long Leave(string id)
    {
        Dequeue(id);
        if (Holder != id)
            return 0;
        _holder = null;
        HandOff();
        return 1;
    }

    public override void Evict() => _holder = null;

    protected override (long Left, bool Alerts)? Obstacle(string id, Place? head) => Holder is { } holder && _isMarked ? (_ends - Now, SendsAlerts(holder)) : null;

    protected override bool TryReplace(string id, string released, long ends, out bool hasMark)
    {
        hasMark = _isMarked;
        if (Holder != id)
            return false;
        (_holder, _ends) = (released, ends);
        return true;
    }

    private AskReply Grant(string id, long ttl, int tokens, bool keepsMark)
    {
        (_holder, _isMarked, _ends) = (id, (keepsMark && _isMarked) || HasWaiters, Now + ttl);
        return Granted(Reserve(tokens));
    }

    private string? HandOff()
    {
        if (Head() is not { } head)
            return null;
        HandTo(head);
        (_holder, _isMarked, _ends) = (head, HasWaiters, Now + Claim);
        Alert();
        return head;
    }
}
