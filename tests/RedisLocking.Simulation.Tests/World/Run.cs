using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Invariants;
using StackExchange.Redis;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>
/// Runs one seed, in which two or three processes compete until their workers finish and then become idle. The thread pool must have one thread and
/// no other work, so that continuations always run in the same order and all complete before the next event.
/// </summary>
internal sealed class Run
{
    // Faults stop by this time at the latest, so that an infinite wait must eventually be served.
    private static readonly TimeSpan MaxFaultTime = TimeSpan.FromSeconds(30);

    // Longer than all rounds of all workers would take if they ran sequentially.
    private static readonly TimeSpan MaxWorkTime = TimeSpan.FromMinutes(10);

    // Allows for a late packet, up to 5 s until the next sweep, and one more sweep that might have been lost.
    private static readonly TimeSpan SettlingTime = Connection.MaxDelay + TimeSpan.FromSeconds(8);

    // Longer than the period during which an ID is swept.
    private static readonly TimeSpan SweepingTime = TimeSpan.FromMinutes(3);

    // Many times more steps than a run needs.
    private const int MaxSteps = 300_000;

    private static Exception? _unexpectedException;

    private int _steps;

    // The engine starts calls without awaiting them, so their exceptions would otherwise be lost. The same applies to the workers.
    static Run() => AppDomain.CurrentDomain.FirstChanceException += (_, thrown) =>
    {
        var isExpected = thrown.Exception
            is StoreFailure or LockException or RedisException or IOException or TimeoutException or OperationCanceledException or ObjectDisposedException;
        if (!isExpected)
            _unexpectedException ??= thrown.Exception;
    };

    public Run(int seed, bool traces)
    {
        Dice = new Dice(seed);
        Timeline = new Timeline(traces);
        Scenario = new Scenario(Dice, seed);
        History = new History(this);
        var serverCount = Scenario.IsQuorum ? 3 : 1;
        Servers = [.. Enumerable.Range(1, serverCount).Select(number => new Server(this, number))];
        var processCount = Scenario.StallsHandoffs ? 3 : Dice.Between(2, 3);
        Processes = [.. "ABC".Take(processCount).Select(name => new Process(this, name))];
        Workers = [.. Processes.SelectMany(CreateWorkers)];
        Checks = new InvariantMonitor(this);
    }

    public Dice Dice { get; }

    public Timeline Timeline { get; }

    public Scenario Scenario { get; }

    public History History { get; }

    public Server[] Servers { get; }

    public Process[] Processes { get; }

    public Worker[] Workers { get; }

    public InvariantMonitor Checks { get; }

    public TimeSpan Now => Timeline.Now;

    /// <inheritdoc cref="Timeline.Trace"/>
    public Action<string>? Trace => Timeline.Trace;

    public Process GetProcess(string leaseId) => Processes[SimulatedLeaseId.GetProcessName(leaseId) - 'A'];

    /// <summary>Runs the seed and returns a description of the violated invariant or engine exception, or null if the run passed.</summary>
    public async Task<string?> PlayAsync()
    {
        _unexpectedException = null;
        try
        {
            await WorkAsync();
            await SettleAsync();
            return null;
        }
        catch (Exception error)
        {
            return error is InvariantViolationException ? error.Message : $"the engine throws no unexpected exception: {error}";
        }
        finally
        {
            // A provider's meter stays alive until it's disposed.
            foreach (var process in Processes)
            {
                process.Exit();
                process.Setup.Metrics.Dispose();
            }

            // Run the remaining continuations now, so that they can't affect the next seed.
            while (ThreadPool.PendingWorkItemCount > 0)
                await Task.Yield();
        }
    }

    private IEnumerable<Worker> CreateWorkers(Process process) =>
        Enumerable.Range(1, ChooseWorkerCount(process)).Select(number => new Worker(this, process, number));

    private int ChooseWorkerCount(Process process) => Scenario.Load switch
    {
        Load.Herd => process.Name == 'A' ? 40 : 0,
        Load.Backlog => process.Name == 'A' ? 100 : 1,
        Load.Saturated => process.Name == 'A' ? 10 : Dice.Between(0, 1),
        Load.Impatient => process.Name == 'A' ? 1 : Dice.OneOf(0, 0, 0, 1),
        _ => Dice.Between(1, Scenario.Load == Load.Crowded ? 5 : 3),
    };

    private async Task WorkAsync()
    {
        foreach (var worker in Workers)
            _ = worker.RunAsync();
        Timeline.Schedule(Scenario.Latency, InjectFaults);
        var hasClosedSessions = false;
        while (Array.Find(Workers, static worker => !worker.IsDone) is { } busy)
        {
            if (!hasClosedSessions && Now > MaxWorkTime / 2)
            {
                hasClosedSessions = true;
                CloseSessionsOfLostReleases();
            }

            var canContinue = Now <= MaxWorkTime;
            if (canContinue)
                canContinue = await StepAsync();
            if (!canContinue)
                throw new InvariantViolationException($"every wait completes: {busy.Name} is still waiting long after the last fault");
        }
    }

    // If a failover has lost the release of a session's lock, the lock remains held until the session is closed.
    private void CloseSessionsOfLostReleases()
    {
        var sessionLeaseIds = History.GetIds(Servers[0], key: null).Where(id => id.Contains('@', StringComparison.Ordinal));
        foreach (var id in sessionLeaseIds.Where(History.MayRemain))
            GetProcess(id).Schedule(TimeSpan.Zero, GetProcess(id).CloseSession);
    }

    private async Task SettleAsync()
    {
        Scenario.HaveFaultsStopped = true;
        foreach (var process in Processes)
            process.Schedule(TimeSpan.Zero, process.CloseSession);
        await AdvanceTimeAsync(SettlingTime);
        LeftoverChecker.CheckRedis(this);

        // Check only occasionally, because the sweeps take more steps than the rest of the run.
        if (Dice.Chance(0.05))
        {
            await AdvanceTimeAsync(SweepingTime);
            LeftoverChecker.CheckMemory(this);
        }
    }

    private async Task AdvanceTimeAsync(TimeSpan duration)
    {
        var hasPassed = false;
        Timeline.Schedule(duration, () => hasPassed = true);
        while (!hasPassed)
            await StepAsync();
    }

    /// <summary>Runs the next event and its continuations, and then checks the invariants. Returns false if there is no event.</summary>
    private async ValueTask<bool> StepAsync()
    {
        if (!Timeline.Step())
            return false;
        _steps++;
        if (_steps > MaxSteps)
            throw new InvariantViolationException("the engine becomes idle: the run exceeded its maximum number of steps");
        while (ThreadPool.PendingWorkItemCount > 0)
            await Task.Yield();
        if (_unexpectedException is { } error)
            throw error as InvariantViolationException ?? new InvariantViolationException($"the engine throws no unexpected exception: {error}");
        Checks.Check();
        return true;
    }

    /// <summary>Injects the faults and events that aren't tied to a call or a worker.</summary>
    private void InjectFaults()
    {
        Scenario.HaveFaultsStopped |= Now > MaxFaultTime;
        if (Scenario.HaveFaultsStopped)
            return;

        var process = Dice.OneOf<Process>(Processes);
        var server = Dice.OneOf<Server>(Servers);
        var duration = Dice.NextLogUniform(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5));
        InjectProcessFaults(process, duration);
        InjectServerFaults(server, duration);
        Timeline.Schedule(Dice.NextLogUniform(Scenario.Latency, TimeSpan.FromSeconds(3)), InjectFaults);
    }

    private void InjectProcessFaults(Process process, TimeSpan duration)
    {
        if (Scenario.ShouldInject(Fault.Outage))
        {
            var affectedConnections = Dice.Chance(0.5) ? process.Connections : process.Connections[..1];
            foreach (var connection in affectedConnections)
                connection.BeginOutage(duration);
        }

        if (Scenario.ShouldInject(Fault.Pause))
            process.Pause(duration);
        if (Scenario.ShouldInject(Fault.Unsubscribed))
            Dice.OneOf<Connection>(process.Connections).LoseSubscriptions();
        if (Scenario.ShouldInject(Fault.Close) && process.Name == 'A')
            process.Schedule(TimeSpan.Zero, () => _ = process.CloseAsync());
        if (Scenario.ShouldInject(Fault.Crash) && process.Name == 'B')
            process.Crash();
        if (Scenario.HasSessions && Dice.Chance(0.03))
            process.Schedule(TimeSpan.Zero, process.CloseSession);
    }

    private void InjectServerFaults(Server server, TimeSpan duration)
    {
        if (Scenario.ShouldInject(Fault.Eviction))
            server.Evict(Request.GetKey(Request.MainLock) + Dice.OneOf("", LockKeys.QueueSuffix));
        if (Scenario.ShouldInject(Fault.Failover))
            server.FailOverAfter(Dice.NextLogUniform(Scenario.Latency, TimeSpan.FromSeconds(5)));
        if (Scenario.ShouldInject(Fault.Flush))
            server.Flush();
        if (Scenario.ShouldInject(Fault.FullMemory))
            server.FillMemory(duration);
    }
}
