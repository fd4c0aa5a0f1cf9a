using RedisLocking.Timing;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>The wake channel of one process.</summary>
/// <param name="run">The run.</param>
/// <param name="process">The process.</param>
/// <param name="wheel">The timer of the process.</param>
/// <param name="onUnknown">Gives back the grant of a lease id that nothing waits for.</param>
internal sealed class SimulatedWakeChannel(Run run, Process process, TimingWheel wheel, Action<string> onUnknown) : WaitingIds(wheel)
{
    /// <summary>Whether the process is of an older release, which sends no alerts and asks four times a second.</summary>
    public bool IsOlder { get; } = run.Dice.Chance(0.2);

    public bool IsSubscribed { get; set; } = true;

    public bool HasWaiters => Count > 0;

    public override void OnSubscribed()
    {
    }

    public override void OnNotSubscribed() => process.Network.ToProcess(() =>
    {
        IsSubscribed = true;
        Echo.Forget();
    });

    public void PublishGrant(string id, long token)
    {
        run.Trace?.Invoke($"    Redis hands the lock to {id}");
        Publish(() =>
        {
            run.Trace?.Invoke($"{process.Name} hears of the hand-off to {id}");
            var grant = new Grant(new FencingToken(token), WaitTimes.Claim, process.LeaseId(id), LockKey: "");
            if (!TryGrant(grant))
                onUnknown(grant.LeaseId);
        });
    }

    public void PublishAlert(string id) => Publish(() =>
    {
        run.Trace?.Invoke($"{process.Name} hears an alert for {id}");
        Alert(process.LeaseId(id));
    });

    public void PublishEnd(string id, TimeSpan left) => Publish(() =>
    {
        run.Trace?.Invoke($"{process.Name} hears that a holder in front of {id} ends in {left.TotalMilliseconds:0} ms");
        ExpectEnd(process.LeaseId(id), left);
    });

    public void PublishEcho() => Publish(Echo.OnHeard);

    private void Publish(Action onMessage)
    {
        if (IsSubscribed)
            process.Network.ToProcess(onMessage);
    }
}
