using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>
/// Checks that quiet waiters do not oversleep: a lock has no room for long while a running process is in its queue. Other
/// processes may pause, crash or be older, but the network and Redis must work.
/// </summary>
internal sealed class IdleWatch(Run run)
{
    private readonly bool _applies = run.Scenario.HasWorkingNetwork;
    private readonly Dictionary<Process, TimeSpan> _idleSince = [];

    // After a pause, a call may time out and be repeated an interval later. A stay and an ask follow.
    private TimeSpan Longest => (2 * WaitTimes.AskEvery) + (6 * run.Scenario.Latency) + TimeSpan.FromMilliseconds(30);

    public void Check()
    {
        if (!_applies)
            return;
        var hasRoom = run.Server.Lock.HasRoomForHead;
        foreach (var process in run.Processes)
        {
            if (!hasRoom || process is not { HasCrashed: false, IsPaused: false, Wake.HasWaiters: true } || !run.Server.Lock.Waiters.Any(id => run.ProcessOf(id) == process))
                _idleSince.Remove(process);
            else if (!_idleSince.TryAdd(process, run.Now) && run.Now - _idleSince[process] > Longest)
                throw new BrokenPromiseException($"a dead waiter costs a claim: {process.Name} still waits, although the lock has had room since {_idleSince[process].TotalMilliseconds:0} ms");
        }
    }
}
