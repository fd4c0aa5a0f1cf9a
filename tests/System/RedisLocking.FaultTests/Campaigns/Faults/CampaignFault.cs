namespace RedisLocking.FaultTests.Campaigns.Faults;

/// <summary>Represents a temporary fault that is injected into a process, a server, or the network.</summary>
internal abstract class CampaignFault
{
    /// <summary>Gets the name under which the fault is counted.</summary>
    public abstract string Name { get; }

    /// <summary>
    /// Gets the documented exception to mutual exclusion that this fault causes, or null if there is none. During such a fault, the current holder
    /// and the next holder can overlap until the current holder's deadline.
    /// </summary>
    public virtual string? OverlapReason => null;

    /// <summary>Gets a value indicating whether the overlap is caused by data loss, which a restart hold-off protects against.</summary>
    public virtual bool LosesData => false;

    /// <summary>Gets a value indicating whether the fault replaces a primary, which has no replica until the previous primary has rejoined.</summary>
    public virtual bool IsFailover => false;

    /// <summary>Gets a value indicating whether the affected process is stalled during the fault.</summary>
    public virtual bool StallsProcess => false;

    /// <summary>Gets a value indicating whether a worker can close its provider during the fault. False if the fault checks that provider's behavior.</summary>
    public virtual bool AllowsClosing => true;

    /// <summary>Injects the fault and waits until it's over.</summary>
    /// <param name="environment">The servers and workers.</param>
    /// <param name="random">Selects the target and duration. Implementations must draw the same numbers in the same order on every run.</param>
    /// <returns>The name of the target.</returns>
    public abstract Task<string> InjectAsync(CampaignEnvironment environment, Random random);

    /// <summary>Returns a random duration in the specified range of milliseconds.</summary>
    protected static TimeSpan RandomDuration(Random random, int minMilliseconds, int maxMilliseconds) =>
        TimeSpan.FromMilliseconds(random.Next(minMilliseconds, maxMilliseconds));
}
