using Hangfire;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Starts Hangfire servers that have one worker and poll frequently.</summary>
internal static class HangfireServers
{
    public static BackgroundJobServer Start(JobStorage storage, object job, TimeSpan stopTimeout = default)
    {
        var options = new BackgroundJobServerOptions
        {
            Activator = new SingleJobActivator(job),
            WorkerCount = 1,
            StopTimeout = stopTimeout,
            ShutdownTimeout = stopTimeout + TestTimeouts.LongOperation,
            SchedulePollingInterval = TimeSpan.FromMilliseconds(200),
            CancellationCheckInterval = TimeSpan.FromSeconds(1),
        };
        return new BackgroundJobServer(options, storage);
    }

    public static Task WaitForSuccessesAsync(this JobStorage storage, int count) =>
        Eventually.BecomesTrueAsync(() => storage.GetMonitoringApi().SucceededListCount() >= count, $"Hangfire reports {count} successful jobs");

    private sealed class SingleJobActivator(object job) : JobActivator
    {
        public override object ActivateJob(Type jobType) => job;
    }
}
