using RedisLocking.Leases;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>The settings of one run. Each kind of fault is absent in many runs, because frequent faults hide the rare orders of the others.</summary>
internal sealed class Scenario
{
    private readonly Dice _dice;
    private readonly double[] _rates;

    public Scenario(Dice dice)
    {
        _dice = dice;
        Permits = dice.OneOf<int?>(null, null, null, null, 1, 1, 1, 2, 3);
        HasReaders = Permits == 1 && dice.Chance(0.7);
        var hasWorkingNetwork = dice.Chance(0.2);
        IsPatient = hasWorkingNetwork && dice.Chance(0.3);
        IsCrowded = Permits is not null && !IsPatient && dice.Chance(0.5);
        var ttl = TimeSpan.FromMilliseconds(IsPatient ? 30_000 : dice.OneOf(300, 3000, 30_000));
        Terms = LeaseTerms.Of(ttl, maxHold: dice.Chance(0.4) ? ttl + dice.UpTo(ttl) : null);
        MinHold = dice.Chance(0.2) ? dice.Scale(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(IsPatient ? 10 : 2)) : null;
        OperationDeadline = TimeSpan.FromMilliseconds(dice.OneOf(200, 2000));
        LocalPassBudget = TimeSpan.FromMilliseconds(dice.OneOf(0, 2, 2, 500));
        MaxOutage = TimeSpan.FromSeconds(dice.OneOf(0, 3, 30));
        Latency = TimeSpan.FromMilliseconds(dice.OneOf(0.2, 2, 20));
        ServerSpeed = dice.OneOf(0.99, 1, 1.01);
        HasFaults = dice.Chance(0.85);
        _rates = [.. Enum.GetValues<Fault>().Select(fault => !HasFaults ? 0 : !hasWorkingNetwork ? dice.OneOf(0, 0, 0.03, 0.25) : IsOfProcess(fault) ? 0.25 : 0)];
    }

    /// <summary>The size of the semaphore. 1 for readers and writers, and null for a mutex.</summary>
    public int? Permits { get; }

    public bool HasReaders { get; }

    /// <summary>Whether there are more workers, with short holds, so that waiters lack a place in Redis and permits pass.</summary>
    public bool IsCrowded { get; }

    /// <summary>Whether holds are long and waits have no end, so that waiters become quiet.</summary>
    public bool IsPatient { get; }

    public LeaseTerms Terms { get; }

    /// <summary>The MinHold that half of the requests have. Null if none has one.</summary>
    public TimeSpan? MinHold { get; }

    public TimeSpan OperationDeadline { get; }

    public TimeSpan LocalPassBudget { get; }

    public TimeSpan MaxOutage { get; }

    /// <summary>The longest way of a packet that is not late.</summary>
    public TimeSpan Latency { get; }

    /// <summary>The speed of the server's clock, relative to the processes.</summary>
    public double ServerSpeed { get; }

    public bool HasFaults { get; }

    /// <summary>Whether faults have ceased for the rest of the run.</summary>
    public bool IsHealed { get; set; }

    /// <summary>Whether only processes have faults, and Redis and the network have none.</summary>
    public bool HasWorkingNetwork => Enum.GetValues<Fault>().All(fault => IsOfProcess(fault) || _rates[(int)fault] == 0);

    public bool Happens(Fault fault) => !IsHealed && _dice.Chance(_rates[(int)fault]);

    public override string ToString() =>
        $"{(Permits is null ? "mutex" : HasReaders ? "readers and writers" : $"semaphore of {Permits}")}, TTL {Terms.Ttl:g}, MaxHold {Terms.MaxHold?.ToString("g") ?? "none"}, "
        + $"MinHold {MinHold?.ToString("g") ?? "none"}, OperationDeadline {OperationDeadline:g}, LocalPassBudget {LocalPassBudget:g}, MaxOutage {MaxOutage:g}";

    private static bool IsOfProcess(Fault fault) => fault is Fault.Pause or Fault.Crash or Fault.Close;
}

internal enum Fault
{
    /// <summary>A call fails at once, and is not sent.</summary>
    Refused,

    /// <summary>A call, an answer or a message never arrives.</summary>
    Lost,

    /// <summary>It arrives late, possibly after its deadline.</summary>
    Late,

    /// <summary>A call that may be repeated arrives twice.</summary>
    Repeated,

    /// <summary>A call fails early because its connection breaks, whether it runs or not.</summary>
    Cut,

    /// <summary>For a while, no packet reaches or leaves a process.</summary>
    Outage,

    /// <summary>For a while, a process does nothing.</summary>
    Pause,

    Crash,

    /// <summary>A provider is disposed while it is in use.</summary>
    Close,

    /// <summary>A process loses its subscription.</summary>
    Unsubscribed,

    /// <summary>Redis deletes the key of the lock or of its queue.</summary>
    Eviction,
}
