using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>The wake channel of one process.</summary>
/// <param name="run">The run.</param>
/// <param name="process">The process.</param>
/// <param name="onUnknown">Gives back the grant of a lease id that nothing waits for.</param>
internal sealed class SimulatedWakeChannel(Run run, Process process, Action<string> onUnknown) : IWakeChannel
{
    private readonly Dictionary<string, IWakeable> _waiting = [];

    public bool IsSubscribed { get; set; } = true;

    public bool HasWaiters => _waiting.Count > 0;

    public void Add(string leaseId, IWakeable waiting) => _waiting[leaseId] = waiting;

    public void Remove(string leaseId) => _waiting.Remove(leaseId);

    public void OnSubscribed()
    {
    }

    public void OnNotSubscribed() => process.Network.ToProcess(() => IsSubscribed = true);

    public void Publish(string id, long token)
    {
        run.Trace?.Invoke($"    Redis hands the lock to {id}");
        if (IsSubscribed)
            process.Network.ToProcess(() => OnMessage(id, token));
    }

    private void OnMessage(string id, long token)
    {
        run.Trace?.Invoke($"{process.Name} hears of the hand-off to {id}");
        var grant = new Grant(new FencingToken(token), WaitTimes.Claim, process.LeaseId(id), LockKey: "");
        if (!_waiting.TryGetValue(grant.LeaseId, out var waiting) || !waiting.OnGrantMessage(grant))
            onUnknown(grant.LeaseId);
    }
}
