using RedisLocking.Scripting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>The way between one process and Redis. Packets overtake each other, as they do on two connections.</summary>
internal sealed class Network(Run run, Process process)
{
    /// <summary>The longest way of a late packet.</summary>
    public static readonly TimeSpan Latest = TimeSpan.FromSeconds(8);

    private TimeSpan _outageUntil;

    private Scenario Scenario => run.Scenario;

    public void BeginOutage(TimeSpan duration)
    {
        run.Trace?.Invoke($"{process.Name} has no network for {duration.TotalMilliseconds:0} ms");
        _outageUntil = run.Now + duration;
    }

    /// <summary>Sends a packet to the process.</summary>
    public void ToProcess(Action onArrival)
    {
        if (Way() is { } way)
            process.After(way, onArrival);
    }

    /// <summary>Sends a call. Exactly one of the callbacks runs, at the deadline at the latest, and possibly before this returns.</summary>
    /// <param name="name">The script and the id, for the trace.</param>
    /// <param name="deadline">When the call fails without an answer.</param>
    /// <param name="mayRepeat">Whether the header of the script allows a second copy.</param>
    /// <param name="script">Runs in Redis.</param>
    /// <param name="onReply">Gets the answer.</param>
    /// <param name="onFailure">Gets the failure.</param>
    public void Call<TReply>((string Script, string Id) name, TimeSpan deadline, bool mayRepeat, Func<TReply> script, Action<TReply> onReply, Action<StoreFailure> onFailure)
    {
        var hasEnded = false;
        run.Trace?.Invoke($"{process.Name} sends {name.Script} {name.Id}");
        if (run.Now >= deadline || Scenario.Happens(Fault.Refused))
        {
            Fail("it was not sent", mayHaveRun: false);
            return;
        }

        ToRedis(Way());
        if (mayRepeat && Scenario.Happens(Fault.Repeated))
            ToRedis(LateWay());
        if (Scenario.Happens(Fault.Cut))
            process.After(Scenario.Latency + run.Dice.UpTo(Scenario.Latency), () => Fail("the connection broke", mayHaveRun: true));
        if (Scenario.Happens(Fault.Pause) && run.Dice.Chance(0.2))
            process.After(TimeSpan.Zero, () => process.Pause(LateWay()));
        process.After(deadline - run.Now, () => Fail("no answer in time", mayHaveRun: true));

        void ToRedis(TimeSpan? way)
        {
            if (way is not null)
                run.Timeline.After(way.Value, RunScript);
        }

        void RunScript()
        {
            var reply = script();
            run.Trace?.Invoke($"    Redis runs {name.Script} {name.Id}: {reply}");
            ToProcess(() => Answer(reply));
        }

        void Answer(TReply reply)
        {
            if (hasEnded)
                return;
            hasEnded = true;
            run.Trace?.Invoke($"{process.Name} gets the answer to {name.Script} {name.Id}");
            onReply(reply);
        }

        void Fail(string why, bool mayHaveRun)
        {
            if (hasEnded)
                return;
            hasEnded = true;
            run.Trace?.Invoke($"{process.Name} gives up {name.Script} {name.Id}: {why}");
            onFailure(new StoreFailure(why, mayHaveRun, innerException: null));
        }
    }

    /// <summary>How long a packet takes. Null if it is lost.</summary>
    private TimeSpan? Way() =>
        (run.Now < _outageUntil && !Scenario.IsHealed) || Scenario.Happens(Fault.Lost) ? null
        : Scenario.Happens(Fault.Late) ? LateWay()
        : run.Dice.UpTo(Scenario.Latency);

    private TimeSpan LateWay() => run.Dice.Scale(Scenario.Latency, Latest);
}
