namespace RedisLocking.Jobs;

/// <summary>Represents a page of jobs.</summary>
/// <param name="Jobs">The jobs of this page, with the failed ones first. The list can be empty even if more pages follow.</param>
/// <param name="Next">The cursor of the next page, or null if this is the last page.</param>
public sealed record JobPage(IReadOnlyList<JobInfo> Jobs, string? Next);
