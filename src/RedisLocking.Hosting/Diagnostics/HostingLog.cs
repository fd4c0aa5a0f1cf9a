using Microsoft.Extensions.Logging;

namespace RedisLocking.Diagnostics;

/// <summary>The log messages of this package, with the category <c>RedisLocking.Hosting</c>. The ids are stable, so alerts can use them.</summary>
internal static partial class HostingLog
{
    public const string Category = "RedisLocking.Hosting";

    [LoggerMessage(1, LogLevel.Information, "This server leads '{Election}' with fencing token {FencingToken}; {Service} starts")]
    public static partial void Leads(this ILogger logger, LockName election, FencingToken fencingToken, string service);

    [LoggerMessage(2, LogLevel.Warning, "This server has lost the leadership of '{Election}' (token {FencingToken}); {Service} was cancelled and has ended")]
    public static partial void Lost(this ILogger logger, LockName election, FencingToken fencingToken, string service);

    [LoggerMessage(3, LogLevel.Error, "{Service}, which runs on the leader of '{Election}', failed; this server resigns, and campaigns again in {Pause}")]
    public static partial void Failed(this ILogger logger, Exception failure, LockName election, string service, TimeSpan pause);

    [LoggerMessage(4, LogLevel.Information, "{Service}, which runs on the leader of '{Election}', has ended; this server resigns, and campaigns again in {Pause}")]
    public static partial void Ended(this ILogger logger, LockName election, string service, TimeSpan pause);

    [LoggerMessage(5, LogLevel.Warning, "This server cannot campaign for '{Election}' now ({Why}); it tries again in {Pause}")]
    public static partial void CannotCampaign(this ILogger logger, LockName election, string why, TimeSpan pause);

    [LoggerMessage(6, LogLevel.Information, "This server resigns from '{Election}' because the application stops")]
    public static partial void Resigns(this ILogger logger, LockName election);

    [LoggerMessage(10, LogLevel.Information, "Job '{Job}' is next due at {Occurrence:u}")]
    public static partial void JobIsDue(this ILogger logger, LockName job, DateTimeOffset occurrence);

    [LoggerMessage(11, LogLevel.Information, "This server runs job '{Job}' for {Occurrence:u}, attempt {Attempt}, with fencing token {FencingToken}")]
    public static partial void JobStarts(this ILogger logger, LockName job, DateTimeOffset occurrence, int attempt, FencingToken fencingToken);

    [LoggerMessage(12, LogLevel.Information, "This server has completed job '{Job}' for {Occurrence:u}")]
    public static partial void JobCompleted(this ILogger logger, LockName job, DateTimeOffset occurrence);

    [LoggerMessage(13, LogLevel.Error, "Job '{Job}' failed for {Occurrence:u}, in attempt {Attempt} of {MaxAttempts}")]
    public static partial void JobFailed(this ILogger logger, Exception failure, LockName job, DateTimeOffset occurrence, int attempt, int maxAttempts);

    [LoggerMessage(14, LogLevel.Error, "Job '{Job}' is given up for {Occurrence:u}, because {MaxAttempts} attempts failed or were interrupted")]
    public static partial void JobGivenUp(this ILogger logger, LockName job, DateTimeOffset occurrence, int maxAttempts);

    [LoggerMessage(15, LogLevel.Warning, "The run of job '{Job}' was interrupted: {Why}")]
    public static partial void JobLost(this ILogger logger, LockName job, string why);

    [LoggerMessage(16, LogLevel.Warning, "This server cannot run job '{Job}' now ({Why}); it tries again in {Pause}")]
    public static partial void JobCannotRun(this ILogger logger, LockName job, string why, TimeSpan pause);

    [LoggerMessage(17, LogLevel.Warning, "Job '{Job}' skips its missed occurrences from {First:u}, and goes on with {Occurrence:u}, because MissedRuns is {Rule}")]
    public static partial void JobSkips(this ILogger logger, LockName job, DateTimeOffset first, DateTimeOffset occurrence, string rule);

    [LoggerMessage(18, LogLevel.Error, "Job '{Job}' has started {Occurrence:u}, but the store's clock says {Now:u}, so one of its readings was wrong. The job does not run until then, or until its record (the key that ends with ':job') is deleted")]
    public static partial void JobIsAhead(this ILogger logger, LockName job, DateTimeOffset occurrence, DateTimeOffset now);
}
