using RedisLocking.Simulation.Tests.Model;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Redis: the model of the lock, with a clock and the wake channels.</summary>
internal sealed class Server : IServer
{
    private readonly Run _run;
    private readonly Dictionary<string, TimeSpan> _evicted = [];

    public Server(Run run)
    {
        _run = run;
        Lock = run.Scenario.Permits is { } permits ? new PermitModel(this, permits) : new MutexModel(this);

        // In half of the runs, the counter is far ahead of the clock. Its tokens then have no gaps, so an unreserved token collides.
        Lock.LastToken = run.Dice.OneOf(0, 1L << 50);
    }

    public LockModel Lock { get; }

    public long Microseconds => (long)(_run.Now.TotalMicroseconds * _run.Scenario.ServerSpeed);

    public long Claim => (long)WaitTimes.Claim.TotalMilliseconds;

    public long QueueTtl => (long)WaitTimes.QueueTtl.TotalMilliseconds;

    public string ProcessOf(string id) => id[..1];

    public bool IsHeard(string id) => _run.ProcessOf(id).Wake.IsSubscribed;

    public void Tell(string id, long token) => _run.ProcessOf(id).Wake.PublishGrant(id, token);

    public bool SendsAlerts(string id) => !IsReleased(id) && !_run.ProcessOf(id).Wake.IsOlder;

    public void Alert(string id) => _run.ProcessOf(id).Wake.PublishAlert(id);

    public void AnnounceEnd(string id, long left) => _run.ProcessOf(id).Wake.PublishEnd(id, TimeSpan.FromMilliseconds(left));

    public string Released(string id) => id.Insert(1, "~");

    public static bool IsReleased(string id) => id[1] == '~';

    public void Echo(string id) => _run.ProcessOf(id).Wake.PublishEcho();

    /// <summary>When the lease of this id ends, in the time of the processes. Null if it does not have the lock.</summary>
    public TimeSpan? EndOf(string id) => Lock.EndOf(id) is { } ends ? TimeSpan.FromMilliseconds(ends / _run.Scenario.ServerSpeed) : null;

    /// <summary>When the lock was evicted under this id. Null if it was not.</summary>
    public TimeSpan? EvictedAt(string id) => _evicted.TryGetValue(id, out var at) ? at : null;

    public void Evict()
    {
        if (_run.Dice.Chance(0.5))
        {
            _run.Trace?.Invoke("Redis evicts the queue");
            Lock.EvictQueue();
            return;
        }

        _run.Trace?.Invoke("Redis evicts the lock");
        foreach (var (id, _) in Lock.Holders)
            _evicted[id] = _run.Now;
        Lock.Evict();
    }
}
