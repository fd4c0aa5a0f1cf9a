namespace RedisLocking.Jobs;

/// <summary>The settings of a job.</summary>
public sealed record JobOptions
{
    /// <summary>The number of attempts if none is configured: 3.</summary>
    public const int DefaultMaxAttempts = 3;

    /// <summary>How often an occurrence is started, by all servers together, before it is given up. A crash uses up an attempt too.</summary>
    /// <value>1 or more. Default: 3.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is below 1.</exception>
    public int MaxAttempts
    {
        get;
        init => field = value >= 1 ? value : throw new ArgumentOutOfRangeException(nameof(MaxAttempts), value, $"{nameof(MaxAttempts)} must be 1 or more.");
    } = DefaultMaxAttempts;

    /// <summary>How long a call waits while another server runs the job. Only a call that waits can take over.</summary>
    /// <value>0 or more. Default: <see cref="Timeout.InfiniteTimeSpan"/>.</value>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative.</exception>
    public TimeSpan Wait
    {
        get;
        init => field = value >= TimeSpan.Zero || value == Timeout.InfiniteTimeSpan
            ? value
            : throw new ArgumentOutOfRangeException(nameof(Wait), value, $"{nameof(Wait)} must be 0 or more, or Timeout.InfiniteTimeSpan.");
    } = Timeout.InfiniteTimeSpan;

    /// <summary>The application that runs the job. A call logs a warning if another application has taken its occurrence.</summary>
    /// <value>Default: null, which uses the name of the entry assembly.</value>
    public JobScheduler? Scheduler { get; init; }

    /// <summary>
    /// The settings of the job's lease. Its TTL is the time until another server takes over after a crash, and its longest hold cancels a
    /// run that hangs. Its least hold applies only to a call that has run the work.
    /// </summary>
    /// <value>Default: null, which uses the provider's options.</value>
    /// <exception cref="ArgumentException">It has <see cref="LeaseOptions.ShareHeld"/>.</exception>
    public LeaseOptions? Lease
    {
        get;
        init => field = value is { ShareHeld: true }
            ? throw new ArgumentException($"A job cannot have {nameof(LeaseOptions.ShareHeld)}, because two runs under one lease would not exclude each other.", nameof(Lease))
            : value;
    }
}
