namespace RedisLocking.Cli.Backends;

/// <summary>Represents a job in the format of the lock service, which <c>jobs --json</c> also prints for Redis.</summary>
internal sealed record JobView(
    string Name, string State, string? Schedule, DateTimeOffset? LastStarted, int Attempts, DateTimeOffset? LastSuccess, HolderView? Holder, bool? Overdue);

/// <summary>Represents a page of jobs, and the cursor of the next page if there is one.</summary>
internal sealed record JobPageView(IReadOnlyList<JobView> Jobs, string? Next);
