namespace RedisLocking.Jobs;

/// <summary>Options for a cron job. They should be the same on all servers.</summary>
public sealed class CronJobOptions
{
    /// <summary>The time zone of the expression.</summary>
    /// <value>An IANA or Windows name, such as <c>Europe/Berlin</c>. Default: <c>UTC</c>.</value>
    public string TimeZone { get; set; } = "UTC";

    /// <summary>The rule for occurrences that could not start on time.</summary>
    /// <value>Default: <see cref="MissedRuns.RunLatest"/>.</value>
    public MissedRuns MissedRuns { get; set; }

    /// <inheritdoc cref="JobOptions.MaxAttempts"/>
    public int MaxAttempts { get; set; } = JobOptions.DefaultMaxAttempts;

    /// <summary>How long all servers wait after an attempt has thrown.</summary>
    /// <value>0 to 24 h. Default: 10 s.</value>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(10);

    /// <inheritdoc cref="JobOptions.Lease"/>
    public LeaseOptions? Lease { get; set; }

    /// <summary>The provider of the job, if the application has several.</summary>
    /// <value>The service key of an <see cref="ILockProvider"/>. Default: null, which uses the provider without a key.</value>
    public object? ProviderKey { get; set; }

    /// <summary>Whether the job runs only after <c>ApplicationStarted</c>. Turn it off if the start of the application waits for it, or never ends.</summary>
    /// <value>Default: true.</value>
    public bool WaitsForApplicationStart { get; set; } = true;

    /// <summary>A least hold can keep the mutex until later occurrences are due, so the server then chooses its occurrence again every few seconds.</summary>
    internal TimeSpan Wait => Lease?.MinHold > TimeSpan.Zero ? TimeSpan.FromSeconds(5) : Timeout.InfiniteTimeSpan;

    internal string? FindMistake() =>
        !Enum.IsDefined(MissedRuns) ? $"{nameof(MissedRuns)} must be RunLatest, RunAll or Skip."
        : MaxAttempts < 1 ? $"{nameof(MaxAttempts)} must be 1 or more."
        : RetryDelay < TimeSpan.Zero || RetryDelay > TimeSpan.FromHours(24) ? $"{nameof(RetryDelay)} must be between 0 and 24 h."
        : null;
}
