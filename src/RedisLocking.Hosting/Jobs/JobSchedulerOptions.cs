namespace RedisLocking.Jobs;

/// <summary>Options for all cron jobs of an application. Set them with <c>services.Configure&lt;JobSchedulerOptions&gt;</c>.</summary>
public sealed class JobSchedulerOptions
{
    /// <summary>
    /// Stands before the name of each cron job, and so keeps the jobs apart from those of other applications on the same store. A changed
    /// prefix makes new jobs, which know nothing of the runs under the former names.
    /// </summary>
    /// <value>A text that can begin a lock name, such as <c>billing:</c>. Default: null, which adds nothing.</value>
    public string? NamePrefix { get; set; }

    /// <summary>
    /// The name of the application in the records of its jobs. A job logs a warning if it finds another name there. Give applications that
    /// share their jobs on purpose the same one.
    /// </summary>
    /// <value>1 to 1,024 characters without control characters. Default: null, which uses the host's application name and environment.</value>
    public string? Application { get; set; }
}
