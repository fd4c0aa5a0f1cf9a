using System.Collections.Concurrent;
using System.Collections.Specialized;
using Quartz;
using Quartz.Extensibility;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Runs the job and records the occurrences for which it completed without an exception.</summary>
internal sealed class RecordingJobFactory(IJob job) : IJobFactory, IJob
{
    public ConcurrentQueue<DateTimeOffset> Completed { get; } = new();

    /// <summary>Creates a scheduler that runs this job for every trigger, and treats every late trigger as a misfire.</summary>
    public ValueTask<IScheduler> CreateSchedulerAsync()
    {
        var settings = new NameValueCollection { ["quartz.scheduler.instanceName"] = Guid.NewGuid().ToString(), ["quartz.jobStore.misfireThreshold"] = "1" };
        var services = new ServiceCollection().AddLogging().AddQuartz(settings, quartz => quartz.UseJobFactory(this)).BuildServiceProvider();
        return services.GetRequiredService<ISchedulerFactory>().GetScheduler();
    }

    public ValueTask<JobScope> CreateJob(TriggerFiredBundle bundle, IScheduler scheduler, CancellationToken cancellationToken) => new(new JobScope(this));

    public ValueTask ReturnJob(JobScope scope, CancellationToken cancellationToken) => ValueTask.CompletedTask;

    public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken)
    {
        await job.Execute(context, cancellationToken);
        Completed.Enqueue(context.ScheduledFireTimeUtc!.Value);
    }
}
