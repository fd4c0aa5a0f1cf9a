namespace RedisLocking.Simulation.Tests.World;

/// <summary>
/// Represents the settings of one run. Each feature and fault is absent from many runs, because frequent events would hide the rare orderings of
/// others.
/// </summary>
internal sealed class Scenario
{
    // Seeds a second random sequence. A setting that is appended to that sequence doesn't change the other choices of the seeds that tests refer to.
    private const int SecondSequence = 49434;

    private static readonly Fault[] Faults = Enum.GetValues<Fault>();
    private static readonly Fault[] ProcessFaults = [Fault.Pause, Fault.Crash, Fault.Close];
    private static readonly Fault[] ServerFaults = [Fault.Eviction, Fault.Failover, Fault.Flush, Fault.FullMemory];

    private readonly Dice _dice;

    // The probability of each fault at each opportunity, indexed by the fault.
    private readonly double[] _rates;

    public Scenario(Dice dice, int seed)
    {
        _dice = dice;
        var secondDice = new Dice(seed ^ SecondSequence);
        MaxTurn = TimeSpan.FromMilliseconds(secondDice.OneOf(0, 0, 25, 25, 600));
        var usesIdempotency = secondDice.Chance(0.1);
        StopsSlowly = secondDice.Chance(0.5);
        ClosesSessionLast = secondDice.Chance(0.3);

        // Some scenarios are too specific to occur by chance, so a fixed share of the seeds is reserved for each of them.
        StallsHandoffs = seed % 50 == 0;
        FillsMemory = seed % 50 == 25;
        PassesPermits = seed % 50 == 10;
        LosesPermits = seed % 100 == 30;
        DerivesBudget = seed % 100 == 40;
        HasOverloads = seed % 20 == 3;
        QueuesDuringHoldOff = seed % 50 == 20;

        // Choose the workload and the features that it uses.
        Load = ChooseLoad();
        var upgrades = Load == Load.Upgrading;
        var needsMultiplePermits = PassesPermits || LosesPermits;
        var needsSingleServer = upgrades || StallsHandoffs || FillsMemory || needsMultiplePermits || DerivesBudget || QueuesDuringHoldOff;
        IsQuorum = !needsSingleServer && dice.Chance(0.12);
        Permits = ChoosePermits();
        HasReaders = upgrades || (Permits == 1 && dice.Chance(0.7));
        HasModeChanges = upgrades || (HasReaders && dice.Chance(0.5));
        HasAllOf = Load is Load.Few or Load.Crowded or Load.Impatient && dice.Chance(0.2);
        HasSessions = Permits is null && !IsQuorum && Load != Load.Herd && dice.Chance(0.3);
        HasIdempotentRequests = usesIdempotency && Permits is null && !IsQuorum && !HasSessions;

        // Choose the lease and provider options.
        HasMixedTtls = dice.Chance(0.2);
        Ttl = ChooseTtl();
        MaxHold = Load != Load.Herd && dice.Chance(0.3) ? Ttl + dice.UpTo(Ttl) : null;
        MinHold = ChooseMinHold();
        HoldOff = IsQuorum || QueuesDuringHoldOff || dice.Chance(0.25) ? TimeSpan.FromSeconds(Math.Max(Ttl.TotalSeconds, 1)) : null;
        ReleasesInBackground = upgrades || dice.Chance(HasModeChanges ? 0.6 : 0.25);
        OperationDeadline = TimeSpan.FromMilliseconds(QueuesDuringHoldOff ? 200 : dice.OneOf(200, 2000));
        LocalPassBudget = ChooseLocalPassBudget(secondDice);
        MaxOutage = TimeSpan.FromSeconds(dice.OneOf(0, 3, 30));

        // Choose the behavior of the network and the servers.
        Latency = ChooseLatency();
        ServerSpeed = dice.OneOf(0.99, 1, 1.01);
        KeepsOrder = dice.Chance(upgrades ? 0.2 : 0.6);
        HasCachedScripts = dice.Chance(0.9);
        HasNativeDelete = dice.Chance(0.2);

        var possibleFaults = ChoosePossibleFaults(secondDice);
        _rates = [.. Faults.Select(fault => ChooseRate(fault, possibleFaults))];
        HasOnlyOverloads = HasOverloads && !Faults.Any(Has);
        HasFaults = HasOverloads || Faults.Any(Has);
        HasWorkingNetwork = !HasOverloads && Faults.Except(ProcessFaults).All(fault => !Has(fault));
    }

    /// <summary>
    /// Gets a value indicating whether a release pauses the process at the head of the queue. The next waiter must then detect the end of the handoff
    /// window, even without an alert.
    /// </summary>
    public bool StallsHandoffs { get; }

    /// <summary>Gets a value indicating whether permits are passed within each process while replies are late. Their tokens must still increase.</summary>
    public bool PassesPermits { get; }

    /// <summary>
    /// Gets a value indicating whether replication stops between two acquisitions, so that a failover keeps one permit that is being passed and loses
    /// another.
    /// </summary>
    public bool LosesPermits { get; }

    /// <summary>
    /// Gets a value indicating whether the providers derive their budget from the round trip, in which case <see cref="LocalPassBudget"/> is its minimum.
    /// </summary>
    public bool DerivesBudget { get; }

    /// <summary>Gets a value indicating whether the memory limit is the only fault. Permits must survive it.</summary>
    public bool FillsMemory { get; }

    /// <summary>Gets a value indicating whether processes can have an <see cref="Overload"/>, and most callers acquire locks as an attribute does.</summary>
    public bool HasOverloads { get; }

    public bool HasOnlyOverloads { get; }

    /// <summary>
    /// Gets a value indicating whether failovers start hold-offs that are much longer than a call, so that queued waiters time out while their lock is free.
    /// </summary>
    public bool QueuesDuringHoldOff { get; }

    public bool IsQuorum { get; }

    /// <summary>Gets the size of the semaphore, 1 for readers and writers, or null for a mutex.</summary>
    public int? Permits { get; }

    public bool HasReaders { get; }

    public Load Load { get; }

    /// <summary>Gets a value indicating whether readers upgrade and writers downgrade.</summary>
    public bool HasModeChanges { get; }

    /// <summary>Gets a value indicating whether there are more locks, all mutexes, which are requested alone or together with the first.</summary>
    public bool HasAllOf { get; }

    public bool HasSessions { get; }

    /// <summary>Gets a value indicating whether the first lock belongs to an idempotency key.</summary>
    public bool HasIdempotentRequests { get; }

    public bool HasMixedTtls { get; }

    /// <summary>Gets a value indicating whether workers continue for a few round trips after their provider starts to close.</summary>
    public bool StopsSlowly { get; }

    /// <summary>Gets a value indicating whether a process that shuts down disposes its provider before its session.</summary>
    public bool ClosesSessionLast { get; }

    /// <summary>Gets the maximum TTL, which is also the session TTL.</summary>
    public TimeSpan Ttl { get; }

    public TimeSpan? MaxHold { get; }

    /// <summary>Gets the MinHold that some of the requests use, or null if no request uses one.</summary>
    public TimeSpan? MinHold { get; }

    public TimeSpan? HoldOff { get; }

    public bool ReleasesInBackground { get; }

    public TimeSpan OperationDeadline { get; }

    public TimeSpan LocalPassBudget { get; }

    public TimeSpan MaxTurn { get; }

    public TimeSpan MaxOutage { get; }

    /// <summary>Gets the maximum transit time of a packet that isn't late.</summary>
    public TimeSpan Latency { get; }

    /// <summary>Gets the speed of the servers' clocks relative to the processes' clocks.</summary>
    public double ServerSpeed { get; }

    /// <summary>
    /// Gets a value indicating whether packets that aren't late stay in order, as on a single connection. With the spare client, there are two
    /// connections.
    /// </summary>
    public bool KeepsOrder { get; }

    /// <summary>Gets a value indicating whether the servers already have all scripts. If not, the first call of each script is sent twice.</summary>
    public bool HasCachedScripts { get; }

    /// <summary>
    /// Gets a value indicating whether loading a quorum's scripts can take a whole deadline or TTL. The first acquisition then needs up to eight
    /// round trips.
    /// </summary>
    public bool StartsTooSlowly => IsQuorum && !HasCachedScripts && (OperationDeadline < 16 * Latency || Ttl < 16 * Latency);

    public bool HasNativeDelete { get; }

    public bool HasFaults { get; }

    /// <summary>Gets a value indicating whether Redis and the network are free of faults, so that only processes can fail.</summary>
    public bool HasWorkingNetwork { get; }

    /// <summary>Gets or sets a value indicating whether faults have stopped for the rest of the run.</summary>
    public bool HaveFaultsStopped { get; set; }

    public bool LosesData => Has(Fault.Eviction) || Has(Fault.Failover) || Has(Fault.Flush);

    public bool Has(Fault fault) => _rates[(int)fault] > 0;

    public bool HasNoFaultBut(Fault allowed) => !HasOverloads && Array.TrueForAll(Faults, fault => fault == allowed || !Has(fault));

    /// <summary>Randomly decides whether to inject the fault now.</summary>
    public bool ShouldInject(Fault fault) => !HaveFaultsStopped && Has(fault) && _dice.Chance(_rates[(int)fault]);

    public override string ToString()
    {
        var settings = GetType().GetProperties()
            .Where(property => property.GetValue(this) is not (null or false))
            .Select(property => $"{property.Name} {property.GetValue(this)}");
        var faultRates = Faults.Where(Has).Select(fault => $"{fault} {_rates[(int)fault]}");
        return string.Join(", ", settings.Concat(faultRates));
    }

    private Load ChooseLoad()
    {
        if (StallsHandoffs)
            return Load.Patient;
        if (FillsMemory || QueuesDuringHoldOff)
            return Load.Few;
        if (LosesPermits || DerivesBudget)
            return Load.Saturated;
        if (PassesPermits)
            return Load.Crowded;
        if (_dice.Chance(0.004))
            return Load.Herd;
        if (_dice.Chance(0.01))
            return Load.Backlog;
        if (_dice.Chance(0.02))
            return Load.Upgrading;
        if (_dice.Chance(0.06))
            return Load.Impatient;
        if (_dice.Chance(0.04))
            return Load.Patient;
        return _dice.Chance(0.3) ? Load.Crowded : Load.Few;
    }

    private int? ChoosePermits()
    {
        if (Load == Load.Upgrading)
            return 1;
        if (FillsMemory)
            return _dice.Between(1, 3);
        if (PassesPermits || LosesPermits)
            return _dice.Between(2, 3);
        if (IsQuorum)
            return null;
        return _dice.OneOf<int?>(null, null, null, null, 1, 1, 1, 2, 3);
    }

    private TimeSpan ChooseTtl() => TimeSpan.FromMilliseconds(Load switch
    {
        Load.Patient or Load.Upgrading => 30_000,
        Load.Herd => 300,
        _ when QueuesDuringHoldOff => 3000,
        _ => _dice.OneOf(300, 3000, 30_000),
    });

    private TimeSpan? ChooseMinHold()
    {
        var maxMinHold = TimeSpan.FromSeconds(Load == Load.Patient ? 10 : 2);
        var hasMinHold = Load is not (Load.Backlog or Load.Saturated) && _dice.Chance(0.2);
        return hasMinHold ? _dice.NextLogUniform(TimeSpan.FromMilliseconds(1), maxMinHold) : null;
    }

    private TimeSpan ChooseLocalPassBudget(Dice secondDice) => TimeSpan.FromMilliseconds(Load switch
    {
        _ when DerivesBudget => 2,
        Load.Backlog => 0.005,
        Load.Saturated => secondDice.OneOf(2, 30, 500),
        _ when PassesPermits => 500,
        _ => _dice.OneOf(0, 2, 2, 500),
    });

    private TimeSpan ChooseLatency() => TimeSpan.FromMilliseconds(Load switch
    {
        _ when DerivesBudget => _dice.OneOf(2, 5, 20),
        Load.Herd => 20,
        Load.Backlog => 0.002,
        _ => _dice.OneOf(0.2, 2, 20),
    });

    private Fault[] ChoosePossibleFaults(Dice secondDice) => Load switch
    {
        _ when HasOverloads && secondDice.Chance(0.4) => [],
        _ when StallsHandoffs => [Fault.Pause],
        _ when DerivesBudget => secondDice.OneOf<Fault[]>([], [Fault.Late], [Fault.Pause], [Fault.Flush], [Fault.Failover, Fault.Late]),
        Load.Saturated => secondDice.OneOf<Fault[]>([Fault.Failover], [Fault.Failover], [Fault.Failover, Fault.Late]),
        _ when PassesPermits => [Fault.Late],
        _ when QueuesDuringHoldOff => [Fault.Failover],
        _ when FillsMemory => [Fault.FullMemory],
        Load.Herd or Load.Impatient => [],
        Load.Upgrading => [Fault.LateMessage],
        Load.Backlog => [Fault.Flush],
        Load.Patient => ProcessFaults,
        _ => _dice.OneOf([], ProcessFaults, [Fault.Close], ServerFaults, [.. Faults.Except(ServerFaults)], Faults),
    };

    // If only a few faults are possible, all of them are frequent. Otherwise, about half of them are disabled.
    private double ChooseRate(Fault fault, Fault[] possible)
    {
        if (!possible.Contains(fault))
            return 0;
        return possible.Length < 4 ? 0.25 : _dice.OneOf(0, 0, 0.03, 0.25);
    }
}

/// <summary>Specifies the number of workers in a run and how they use the lock.</summary>
internal enum Load
{
    /// <summary>Each process has one to three workers.</summary>
    Few,

    /// <summary>More workers with short hold times, so that some waiters have no queue entry in Redis and locks are passed within a process.</summary>
    Crowded,

    /// <summary>Many workers in one process keep a lock busy with short hold times. For a semaphore, multiple permits are passed concurrently.</summary>
    Saturated,

    /// <summary>Hold times are long and waits are infinite, so that waiters stop polling and rely on messages.</summary>
    Patient,

    /// <summary>Up to three workers often cancel calls in flight and immediately try again. Without faults, most conflicts would be incorrect.</summary>
    Impatient,

    /// <summary>Readers upgrade, and release in the background while their handoff message is delayed. A long TTL reveals any leftovers.</summary>
    Upgrading,

    /// <summary>Many workers in one process wait on a very fast network, and each hold time uses up LocalPassBudget. They reserve many tokens.</summary>
    Backlog,

    /// <summary>Many workers in one process each hold a separate lock with a different TTL.</summary>
    Herd,
}
