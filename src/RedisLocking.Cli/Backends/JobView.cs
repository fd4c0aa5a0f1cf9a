namespace RedisLocking.Cli.Backends;

/// <summary>Represents a job in the format of the lock service, which <c>jobs --json</c> also prints for Redis.</summary>
internal sealed record JobView(
    string Name, string State, string? Schedule, DateTimeOffset? LastStarted, int Attempts, DateTimeOffset? LastSuccess, HolderView? Holder, bool? Overdue)
{
    public RequestedRunView? LastRequestedRun { get; init; }
}

/// <summary>Represents an extra run that an operator has requested.</summary>
internal sealed record RequestedRunView(string State, DateTimeOffset RequestedAt, DateTimeOffset? StartedAt, DateTimeOffset? FinishedAt);

/// <summary>Represents a page of jobs, and the cursor of the next page if there is one.</summary>
internal sealed record JobPageView(IReadOnlyList<JobView> Jobs, string? Next);
