using System.Collections.Concurrent;
using Quartz;
using Quartz.Spi;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Runs the job and records the occurrences for which it completed without an exception.</summary>
internal sealed class RecordingJobFactory(IJob job) : IJobFactory, IJob
{
    public ConcurrentQueue<DateTimeOffset> Completed { get; } = new();

    public IJob NewJob(TriggerFiredBundle bundle, IScheduler scheduler) => this;

    public void ReturnJob(IJob job)
    {
    }

    public async Task Execute(IJobExecutionContext context)
    {
        await job.Execute(context);
        Completed.Enqueue(context.ScheduledFireTimeUtc!.Value);
    }
}
