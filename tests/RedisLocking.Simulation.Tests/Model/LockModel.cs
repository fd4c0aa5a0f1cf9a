using RedisLocking.Contention;

namespace RedisLocking.Simulation.Tests.Model;

/// <summary>
/// One lock in Redis, with a method for each script. Times are milliseconds, and numbers are those that the scripts return.
/// <see cref="ModelTests"/> holds it against the scripts.
/// </summary>
internal abstract class LockModel(IServer server)
{
    private readonly List<Place> _queue = [];
    private long _queueEnds;
    private bool _isCallerOlder;

    public long LastToken { get; set; }

    /// <summary>The ids that have the lock, and when their leases end.</summary>
    public abstract IEnumerable<(string Id, long Ends)> Holders { get; }

    public IEnumerable<string> Waiters => Queue.Select(place => place.Id);

    /// <summary>Whether a hand-off would grant the lock.</summary>
    public abstract bool HasRoomForHead { get; }

    protected long Now => server.Microseconds / 1000;

    protected long Claim => server.Claim;

    protected bool HasWaiters => Queue.Count > 0;

    private List<Place> Queue
    {
        get
        {
            if (Now >= _queueEnds)
                _queue.Clear();
            return _queue;
        }
    }

    /// <summary>The lock for the next call. The scripts of an older release send no alerts.</summary>
    public LockModel CalledBy(bool isOlder)
    {
        _isCallerOlder = isOlder;
        return this;
    }

    public long Stay(string id, bool echoes)
    {
        if (echoes)
            server.Echo(id);
        var index = Queue.FindIndex(place => place.Id == id);
        if (index < 0 || Obstacle(id, index == 0 ? null : _queue[0]) is not var (left, alerts))
            return 0;

        var place = _queue[index] = _queue[index] with { WasHeard = server.IsHeard(id), WantsAlert = index > 0 && alerts && server.IsHeard(id) };
        _queue.Sort();
        _queueEnds = Now + server.QueueTtl;
        return (4 * left) + (index == 0 || place.WantsAlert ? 2 : 0) + (place.WasHeard ? 1 : 0);
    }

    /// <summary>When the lease of this id ends. Null if it does not have the lock.</summary>
    public abstract long? EndOf(string id);

    public abstract long Acquire(string id, long ttl, int tokens, bool joins);

    public abstract AskReply Ask(string id, long ttl, int tokens, bool joins, bool inFront);

    public abstract long Renew(string id, long ttl);

    public abstract long Extend(string id, long ttl, int tokens);

    public abstract long Release(string id);

    public abstract long Leave(string id);

    public long LeaveAt(string id, long left)
    {
        if (left <= 0 || !TryReplace(id, server.Released(id), Now + left, out var hasMark))
            return Leave(id);
        foreach (var waiter in Waiters.Take(hasMark ? 16 : 0).Where(SendsAlerts))
            server.AnnounceEnd(waiter, left + 1);
        return 1;
    }

    /// <summary>Deletes the lock's key, as an eviction does.</summary>
    public abstract void Evict();

    public void EvictQueue() => _queue.Clear();

    /// <summary>What <c>stay.lua</c> finds: the time until the first lease ends, and whether alerts are sent. Null if the process must ask.</summary>
    /// <param name="id">The id that stays.</param>
    /// <param name="head">The head of the queue, if it is another place.</param>
    protected abstract (long Left, bool Alerts)? Obstacle(string id, Place? head);

    /// <summary>What <c>minhold.lua</c> does to the lock. Returns false if the id does not have it.</summary>
    protected abstract bool TryReplace(string id, string released, long ends, out bool hasMark);

    protected bool HasWaitersOfOthers(string id) => Waiters.Any(waiter => server.ProcessOf(waiter) != server.ProcessOf(id));

    protected bool SendsAlerts(string id) => server.SendsAlerts(id);

    protected bool IsGone(Place place) => place.WasHeard && !server.IsHeard(place.Id);

    protected void Alert(bool all = false)
    {
        if (_isCallerOlder)
            return;
        foreach (var (index, place) in Queue.Take(16).Index().ToList())
        {
            _queue[index] = place with { WantsAlert = false };
            if ((place.WantsAlert || all) && SendsAlerts(place.Id))
                server.Alert(place.Id);
        }

        _queue.Sort();
    }

    protected static AskReply Granted(long token) => new(AskResult.Granted, token, InFront: 0, HasOtherPermitCount: false);

    protected AskReply Queued(string id, long holderLeft) =>
        new(server.IsHeard(id) ? AskResult.Queued : AskResult.QueuedNotSubscribed, holderLeft, Math.Max(Queue.FindIndex(place => place.Id == id), 0), HasOtherPermitCount: false);

    /// <summary>Returns the first token.</summary>
    protected long Reserve(int tokens)
    {
        var first = Math.Max(LastToken + 1, server.Microseconds);
        LastToken = first + tokens - 1;
        return first;
    }

    /// <summary>Adds an id to the queue, or keeps its place there. Returns false if it does not join and has no place.</summary>
    /// <param name="id">The id.</param>
    /// <param name="joins">Whether it is new.</param>
    /// <param name="inFront">Whether it joins in front.</param>
    /// <param name="front">The number of a place in front.</param>
    protected bool Enqueue(string id, bool joins, bool inFront, long front)
    {
        var number = !joins ? Queue.Find(place => place.Id == id)?.Number
            : inFront ? front
            : Math.Max(HasWaiters ? Queue[^1].Number : 0, front) + 1;
        if (number is null)
            return false;

        if (joins && inFront)
            Alert(all: true);
        Dequeue(id);
        _queue.Add(new Place(id, number.Value, server.IsHeard(id)));
        _queue.Sort();
        _queueEnds = Now + server.QueueTtl;
        return true;
    }

    protected void Dequeue(string id) => Queue.RemoveAll(place => place.Id == id);

    /// <summary>The head of the queue, after the places of dead processes were dropped.</summary>
    protected string? Head()
    {
        while (Queue is [var head, ..] && IsGone(head))
            _queue.RemoveAt(0);
        return HasWaiters ? _queue[0].Id : null;
    }

    protected void HandTo(string id)
    {
        Dequeue(id);
        server.Tell(id, Reserve(tokens: 1));
    }

    protected sealed record Place(string Id, long Number, bool WasHeard, bool WantsAlert = false) : IComparable<Place>
    {
        public int CompareTo(Place? other) =>
            (Number, WasHeard, WantsAlert).CompareTo((other!.Number, other.WasHeard, other.WantsAlert)) is var order and not 0 ? order : string.CompareOrdinal(Id, other.Id);
    }
}
