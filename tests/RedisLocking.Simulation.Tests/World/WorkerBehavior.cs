namespace RedisLocking.Simulation.Tests.World;

/// <summary>Makes a worker's random choices: what it requests and how long each step takes.</summary>
/// <param name="run">The run.</param>
/// <param name="process">The worker's process.</param>
/// <param name="number">The worker's number in its process.</param>
internal sealed class WorkerBehavior(Run run, Process process, int number)
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMicroseconds(10);

    private Scenario Scenario => run.Scenario;

    private Dice Dice => run.Dice;

    private bool IsCrowded => Scenario.Load == Load.Crowded;

    private bool IsImpatient => Scenario.Load == Load.Impatient;

    private bool KeepsLockBusy => Scenario.Load == Load.Saturated && process.Name == 'A';

    public int ChooseRoundCount() => Scenario.Load switch
    {
        Load.Herd => 1,
        Load.Backlog => 2,
        Load.Impatient or Load.Saturated => 6,
        Load.Crowded => Dice.Between(1, 5),
        _ => Dice.Between(1, 3),
    };

    public TimeSpan ChooseRestTime()
    {
        if (Scenario.Load is Load.Herd or Load.Backlog || KeepsLockBusy)
            return TimeSpan.Zero;

        var skipProbability = IsCrowded || IsImpatient ? 0.8 : 0.5;
        return Dice.Chance(skipProbability) ? TimeSpan.Zero : Dice.NextLogUniform(MinDelay, TimeSpan.FromSeconds(2));
    }

    public bool UsesSession() => Scenario.HasSessions && Dice.Chance(0.6);

    public bool UsesAttribute() => Scenario.HasOverloads && Dice.Chance(0.7);

    public Request ChooseRequest()
    {
        if (Scenario.Load == Load.Herd)
        {
            var uniqueTtl = Scenario.Ttl - TimeSpan.FromMilliseconds(number);
            return new Request([$"order:{100 + number}"], Reads: false, new LeaseOptions { Ttl = uniqueTtl }, TimeSpan.Zero);
        }

        var names = Scenario.HasAllOf ? Dice.OneOf(World.Request.NameLists) : [World.Request.MainLock];
        var needsEqualOptions = Scenario.Load is Load.Backlog or Load.Saturated;
        var options = new LeaseOptions
        {
            Ttl = Scenario.HasMixedTtls && !needsEqualOptions ? Scenario.Ttl - TimeSpan.FromMilliseconds(Dice.Between(0, 2)) : null,
            Owner = Dice.Chance(IsImpatient ? 0.5 : 0.1) && !needsEqualOptions ? $"owner{number}" : null,
            MinHold = !process.IsOlderVersion && Dice.Chance(0.5) ? Scenario.MinHold : null,
        };
        var isRead = Scenario.HasReaders && Dice.Chance(0.6);
        return new Request(names, isRead, options, ChooseWait());
    }

    public TimeSpan ChooseWait() => Scenario.Load switch
    {
        Load.Patient or Load.Backlog or Load.Saturated => Timeout.InfiniteTimeSpan,
        Load.Impatient when Dice.Chance(0.5) => TimeSpan.Zero,
        Load.Upgrading => Dice.UpTo(TimeSpan.FromSeconds(3)),
        _ => Dice.OneOf(TimeSpan.Zero, ChooseAbandonDelay(TimeSpan.FromSeconds(10)), Dice.UpTo(TimeSpan.FromSeconds(10)), Timeout.InfiniteTimeSpan),
    };

    /// <summary>Returns the delay after which the worker cancels its request, or null if it doesn't cancel.</summary>
    public TimeSpan? ChooseCancellationDelay()
    {
        if (IsImpatient)
            return Dice.Chance(0.5) ? Dice.UpTo(Scenario.Latency) : null;

        var probability = IsCrowded ? 0.3 : 0.2;
        return Dice.Chance(probability) ? ChooseAbandonDelay(TimeSpan.FromSeconds(3)) : null;
    }

    public bool ChangesMode() => Scenario.HasModeChanges && Dice.Chance(0.5);

    public bool ReleasesInBackground() => Scenario.ReleasesInBackground && Dice.Chance(0.8);

    // Often choose a time close to MaxHold, where renewals get shorter. A long TTL exists to reveal leftovers, and would only add steps here.
    public TimeSpan ChooseHoldTime()
    {
        var referenceTime = Scenario.MaxHold ?? (1.5 * Scenario.Ttl);
        var maxTime = Scenario.Ttl.TotalSeconds > 10 ? TimeSpan.FromSeconds(1) : 1.1 * referenceTime;
        return Scenario.Load switch
        {
            Load.Patient => Dice.UpTo(TimeSpan.FromSeconds(8)),
            Load.Herd => 2 * Scenario.Ttl,
            Load.Backlog => Scenario.LocalPassBudget,
            Load.Saturated => Dice.UpTo(2 * Scenario.Latency),
            Load.Crowded or Load.Impatient when Dice.Chance(0.85) => Dice.UpTo(Scenario.Latency),
            _ => Dice.OneOf(TimeSpan.Zero, Dice.NextLogUniform(MinDelay, maxTime), maxTime - Dice.UpTo(maxTime / 2)),
        };
    }

    // Under crowded load, waiters leave while permits are being passed, so later waiters inherit their tokens and queue entries.
    private TimeSpan ChooseAbandonDelay(TimeSpan maxTime) => IsCrowded ? MinDelay + Dice.UpTo(6 * Scenario.Latency) : Dice.NextLogUniform(MinDelay, maxTime);
}
