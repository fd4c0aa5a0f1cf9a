namespace RedisLocking.Simulation.Tests.World;

/// <summary>The settings of one run. Each feature and each fault is absent in many runs, because frequent ones hide the rare orders of the others.</summary>
internal sealed class Scenario
{
    // Starts a second random sequence. A setting that is added to its end doesn't change the other choices of the seeds that tests refer to.
    private const int SecondSequence = 49434;

    private static readonly Fault[] Faults = Enum.GetValues<Fault>();
    private static readonly Fault[] OfProcesses = [Fault.Pause, Fault.Crash, Fault.Close];
    private static readonly Fault[] OfServers = [Fault.Eviction, Fault.Failover, Fault.Flush, Fault.FullMemory];

    private readonly Dice _dice;
    private readonly double[] _rates;

    public Scenario(Dice dice, int seed)
    {
        _dice = dice;
        var secondDice = new Dice(seed ^ SecondSequence);
        MaxTurn = TimeSpan.FromMilliseconds(secondDice.OneOf(0, 0, 25, 25, 600));
        var usesIdempotency = secondDice.Chance(0.1);
        StopsSlowly = secondDice.Chance(0.5);
        ClosesSessionLast = secondDice.Chance(0.3);
        (StallsHandOffs, FillsMemory, PassesPermits) = (seed % 50 == 0, seed % 50 == 25, seed % 50 == 10);
        LosesPermits = seed % 100 == 30;
        Load = StallsHandOffs ? Load.Patient : FillsMemory ? Load.Few : LosesPermits ? Load.Saturated : PassesPermits ? Load.Crowded
            : dice.Chance(0.004) ? Load.Herd : dice.Chance(0.01) ? Load.Backlog
            : dice.Chance(0.02) ? Load.Upgrading : dice.Chance(0.06) ? Load.Impatient
            : dice.Chance(0.04) ? Load.Patient : dice.Chance(0.3) ? Load.Crowded : Load.Few;
        var upgrades = Load == Load.Upgrading;
        var needsMultiplePermits = PassesPermits || LosesPermits;
        IsQuorum = !upgrades && !StallsHandOffs && !FillsMemory && !needsMultiplePermits && dice.Chance(0.12);
        Permits = upgrades ? 1 : FillsMemory ? dice.Between(1, 3) : needsMultiplePermits ? dice.Between(2, 3)
            : IsQuorum ? null : dice.OneOf<int?>(null, null, null, null, 1, 1, 1, 2, 3);
        HasReaders = upgrades || (Permits == 1 && dice.Chance(0.7));
        HasExchanges = upgrades || (HasReaders && dice.Chance(0.5));
        HasAllOf = Load is Load.Few or Load.Crowded or Load.Impatient && dice.Chance(0.2);
        HasSessions = Permits is null && !IsQuorum && Load != Load.Herd && dice.Chance(0.3);
        HasIdempotentRequests = usesIdempotency && Permits is null && !IsQuorum && !HasSessions;
        HasMixedTtls = dice.Chance(0.2);
        Ttl = TimeSpan.FromMilliseconds(Load switch { Load.Patient or Load.Upgrading => 30_000, Load.Herd => 300, _ => dice.OneOf(300, 3000, 30_000) });
        MaxHold = Load != Load.Herd && dice.Chance(0.3) ? Ttl + dice.UpTo(Ttl) : null;
        MinHold = Load is not (Load.Backlog or Load.Saturated) && dice.Chance(0.2)
            ? dice.Scale(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(Load == Load.Patient ? 10 : 2)) : null;
        HoldOff = IsQuorum || dice.Chance(0.25) ? TimeSpan.FromSeconds(Math.Max(Ttl.TotalSeconds, 1)) : null;
        ReleasesInBackground = upgrades || dice.Chance(HasExchanges ? 0.6 : 0.25);
        OperationDeadline = TimeSpan.FromMilliseconds(dice.OneOf(200, 2000));
        LocalPassBudget = TimeSpan.FromMilliseconds(Load switch
        {
            Load.Backlog => 0.005,
            Load.Saturated => secondDice.OneOf(2, 30, 500),
            _ when PassesPermits => 500,
            _ => dice.OneOf(0, 2, 2, 500),
        });
        MaxOutage = TimeSpan.FromSeconds(dice.OneOf(0, 3, 30));
        Latency = TimeSpan.FromMilliseconds(Load switch { Load.Herd => 20, Load.Backlog => 0.002, _ => dice.OneOf(0.2, 2, 20) });
        ServerSpeed = dice.OneOf(0.99, 1, 1.01);
        KeepsOrder = dice.Chance(upgrades ? 0.2 : 0.6);
        KnowsScripts = dice.Chance(0.9);
        HasNativeDelete = dice.Chance(0.2);
        var possible = Load switch
        {
            _ when StallsHandOffs => [Fault.Pause],
            Load.Saturated => secondDice.OneOf<Fault[]>([Fault.Failover], [Fault.Failover], [Fault.Failover, Fault.Late]),
            _ when PassesPermits => [Fault.Late],
            _ when FillsMemory => [Fault.FullMemory],
            Load.Herd or Load.Impatient => [],
            Load.Upgrading => [Fault.LateMessage],
            Load.Backlog => [Fault.Flush],
            Load.Patient => OfProcesses,
            _ => dice.OneOf([], OfProcesses, [Fault.Close], OfServers, [.. Faults.Except(OfServers)], Faults),
        };
        _rates = [.. Faults.Select(fault => !possible.Contains(fault) ? 0 : possible.Length < 4 ? 0.25 : dice.OneOf(0, 0, 0.03, 0.25))];
        HasFaults = Faults.Any(Has);
        HasWorkingNetwork = Faults.Except(OfProcesses).All(fault => !Has(fault));
    }

    /// <summary>Whether a release pauses the process at the head of the queue. The next one must then end its claim, also without an alert.</summary>
    public bool StallsHandOffs { get; }

    /// <summary>Whether permits pass on inside each process while answers are late. Their tokens must still rise.</summary>
    public bool PassesPermits { get; }

    /// <summary>Whether a replica stops following between two grants, so that a failover keeps one passing permit and loses another.</summary>
    public bool LosesPermits { get; }

    /// <summary>Whether a full memory is the only fault, so that permits must last through it.</summary>
    public bool FillsMemory { get; }

    public bool IsQuorum { get; }

    /// <summary>The size of the semaphore. 1 for readers and writers, and null for a mutex.</summary>
    public int? Permits { get; }

    public bool HasReaders { get; }

    public Load Load { get; }

    /// <summary>Whether readers upgrade and writers downgrade.</summary>
    public bool HasExchanges { get; }

    /// <summary>Whether there is a second lock, a mutex, which is requested alone or together with the first.</summary>
    public bool HasAllOf { get; }

    public bool HasSessions { get; }

    /// <summary>Whether the first lock is that of an idempotency key.</summary>
    public bool HasIdempotentRequests { get; }

    public bool HasMixedTtls { get; }

    /// <summary>Whether workers continue to work for a few round trips after their provider starts to close.</summary>
    public bool StopsSlowly { get; }

    /// <summary>Whether a process that shuts down disposes its provider before its session.</summary>
    public bool ClosesSessionLast { get; }

    /// <summary>The longest TTL, which is also that of sessions.</summary>
    public TimeSpan Ttl { get; }

    public TimeSpan? MaxHold { get; }

    /// <summary>The MinHold that half of the requests have. Null if none has one.</summary>
    public TimeSpan? MinHold { get; }

    public TimeSpan? HoldOff { get; }

    public bool ReleasesInBackground { get; }

    public TimeSpan OperationDeadline { get; }

    public TimeSpan LocalPassBudget { get; }

    public TimeSpan MaxTurn { get; }

    public TimeSpan MaxOutage { get; }

    /// <summary>The longest way of a packet that is not late.</summary>
    public TimeSpan Latency { get; }

    /// <summary>The speed of the servers' clocks, relative to the processes.</summary>
    public double ServerSpeed { get; }

    /// <summary>Whether packets that are not late keep their order, as on one connection. With the spare client there are two.</summary>
    public bool KeepsOrder { get; }

    /// <summary>Whether the servers have all scripts already. Otherwise the first call of each is sent twice.</summary>
    public bool KnowsScripts { get; }

    /// <summary>Whether loading the scripts of a quorum can take a whole deadline or TTL. The first grant then needs up to eight round trips.</summary>
    public bool StartsTooSlowly => IsQuorum && !KnowsScripts && (OperationDeadline < 16 * Latency || Ttl < 16 * Latency);

    public bool HasNativeDelete { get; }

    public bool HasFaults { get; }

    /// <summary>Whether only processes have faults, and Redis and the network have none.</summary>
    public bool HasWorkingNetwork { get; }

    /// <summary>Whether faults have ceased for the rest of the run.</summary>
    public bool IsHealed { get; set; }

    public bool LosesData => Has(Fault.Eviction) || Has(Fault.Failover) || Has(Fault.Flush);

    public bool Has(Fault fault) => _rates[(int)fault] > 0;

    public bool HasNoFaultBut(Fault allowed) => Array.TrueForAll(Faults, fault => fault == allowed || !Has(fault));

    public bool Happens(Fault fault) => !IsHealed && Has(fault) && _dice.Chance(_rates[(int)fault]);

    public override string ToString() => string.Join(", ", [
        .. GetType().GetProperties().Where(property => property.GetValue(this) is not (null or false))
            .Select(property => $"{property.Name} {property.GetValue(this)}"),
        .. Faults.Where(Has).Select(fault => $"{fault} {_rates[(int)fault]}")]);
}

internal enum Load
{
    Few,

    /// <summary>More workers, with short holds, so that waiters lack a place in Redis and locks pass inside a process.</summary>
    Crowded,

    /// <summary>Many workers of one process keep a semaphore busy with short holds, so that multiple permits pass concurrently.</summary>
    Saturated,

    /// <summary>Holds are long and waits have no end, so that waiters become quiet.</summary>
    Patient,

    /// <summary>A worker or two cancel calls that are under way, and ask again at once. Without faults, most refusals would be wrong.</summary>
    Impatient,

    /// <summary>Readers upgrade, and release in the background while the message of their grant is late. A long TTL shows what they leave.</summary>
    Upgrading,

    /// <summary>Many workers of one process wait on a very fast network, and each hold outlasts the budget. They reserve many tokens.</summary>
    Backlog,

    /// <summary>Many workers of one process hold a lock each, with TTLs of their own.</summary>
    Herd,
}
