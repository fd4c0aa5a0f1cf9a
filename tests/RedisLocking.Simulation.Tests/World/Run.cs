using RedisLocking.Scripting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>
/// One seed: two or three processes compete for one lock until their workers are done, and then come to rest. Everything runs on
/// the calling thread, which must have no synchronization context, because continuations would otherwise move to the thread pool.
/// </summary>
internal sealed class Run
{
    // Faults end here at the latest, so that a wait without end must be served.
    private static readonly TimeSpan FaultsEnd = TimeSpan.FromSeconds(40);

    // Longer than all turns of all workers, one after the other.
    private static readonly TimeSpan WorkEnds = TimeSpan.FromMinutes(10);

    // A late packet arrives, the next sweep is up to 5 s away, and one more may have been lost.
    private static readonly TimeSpan Settling = Network.Latest + TimeSpan.FromSeconds(8);

    // Longer than an id is swept.
    private static readonly TimeSpan Sweeping = TimeSpan.FromMinutes(3);

    [ThreadStatic]
    private static Exception? _unexpected;

    private readonly IdleWatch _idleWatch;

    // The engine starts calls without awaiting them, so their exceptions would be lost.
    static Run() => AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
    {
        if (thrown.Exception is not (StoreFailure or IOException or LockUnavailableException or OperationCanceledException))
            _unexpected ??= thrown.Exception;
    };

    public Run(int seed, bool traces)
    {
        Dice = new Dice(seed);
        Timeline = new Timeline(traces);
        Scenario = new Scenario(Dice);
        Server = new Server(this);
        Referee = new Referee(this);
        _idleWatch = new IdleWatch(this);
        Processes = [.. "ABC".Take(Dice.Between(2, 3)).Select(name => new Process(this, name))];
        Workers = [.. Processes.SelectMany(process => "uvwxyz".Take(Dice.Between(1, Scenario.IsCrowded ? 6 : 3)).Select(name => new Worker(this, process, $"{process.Name}.{name}")))];
    }

    public Dice Dice { get; }

    public Timeline Timeline { get; }

    public Scenario Scenario { get; }

    public Server Server { get; }

    public Referee Referee { get; }

    public Process[] Processes { get; }

    public Worker[] Workers { get; }

    public TimeSpan Now => Timeline.Now;

    /// <inheritdoc cref="Timeline.Trace"/>
    public Action<string>? Trace => Timeline.Trace;

    public Process ProcessOf(string shortId) => Processes[shortId[0] - 'A'];

    /// <summary>Returns the promise that was broken, or the exception of the engine. Null if all went well.</summary>
    public string? Play()
    {
        _unexpected = null;
        try
        {
            Work();
            Rest();
            return null;
        }
        catch (Exception error)
        {
            return error is BrokenPromiseException ? error.Message : $"the engine throws no other exception: {error}";
        }
    }

    private void Work()
    {
        foreach (var worker in Workers)
            worker.NextTurn();
        Disturb();
        while (Array.Find(Workers, worker => !worker.IsDone) is { } busy)
        {
            if (Now > WorkEnds || !Step())
                throw new BrokenPromiseException($"every wait ends: {busy.Name} still waits, long after the last fault");
        }
    }

    private void Rest()
    {
        Scenario.IsHealed = true;
        Pass(Settling);
        Referee.CheckNothingIsLeft();

        // The sweeps would take more steps than the rest of the run.
        if (Dice.Chance(0.05))
        {
            Pass(Sweeping);
            Referee.CheckSweepsHaveEnded();
        }
    }

    private void Pass(TimeSpan duration)
    {
        var hasPassed = false;
        Timeline.After(duration, () => hasPassed = true);
        while (!hasPassed)
            Step();
    }

    private bool Step()
    {
        if (!Timeline.Step())
            return false;
        if (_unexpected is { } error)
            throw new BrokenPromiseException($"the engine throws no other exception: {error}");
        foreach (var worker in Workers)
            worker.Look();
        Referee.CheckHolders();
        _idleWatch.Check();
        return true;
    }

    /// <summary>Plays the faults that do not belong to a call.</summary>
    private void Disturb()
    {
        Scenario.IsHealed |= Now > FaultsEnd;
        if (Scenario.IsHealed)
            return;

        var process = Dice.OneOf<Process>(Processes);
        var duration = Dice.Scale(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5));
        if (Scenario.Happens(Fault.Outage))
            process.Network.BeginOutage(duration);
        if (Scenario.Happens(Fault.Pause))
            process.Pause(duration);
        if (Scenario.Happens(Fault.Unsubscribed))
            process.Wake.IsSubscribed = false;
        if (Scenario.Happens(Fault.Eviction))
            Server.Evict();
        if (Scenario.Happens(Fault.Close) && process.Name == 'A')
            process.After(TimeSpan.Zero, process.Close);
        if (Scenario.Happens(Fault.Crash) && process.Name == 'B')
            process.Crash();
        Timeline.After(Dice.Scale(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(3)), Disturb);
    }
}
