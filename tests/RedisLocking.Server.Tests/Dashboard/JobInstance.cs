using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Represents an application instance that hosts a daily job, and sleeps until the test wakes it.</summary>
internal sealed class JobInstance : IAsyncDisposable
{
    public const string Name = "invoice-export";

    private readonly ManualTime _time = new();
    private IHost _host = null!;

    /// <summary>Gets the latest occurrence of the schedule. It's half a day ago, so no other one becomes due during a test.</summary>
    public static DateTimeOffset LatestOccurrence { get; } = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(-12).ToUnixTimeSeconds());

    public static string Cron { get; } = FormattableString.Invariant($"{LatestOccurrence.Second} {LatestOccurrence.Minute} {LatestOccurrence.Hour} * * *");

    public ConcurrentQueue<JobRun> Runs { get; } = new();

    public Func<CancellationToken, Task> Work { get; set; } = static _ => Task.CompletedTask;

    public static async Task<JobInstance> StartAsync(ILockProvider locks)
    {
        var instance = new JobInstance();
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "Shop" });
        builder.Services.AddSingleton(locks).AddSingleton<TimeProvider>(instance._time).AddSingleton(new Export(instance));
        builder.Services.AddCronJob<Export>(Name, Cron);
        instance._host = builder.Build();
        await instance._host.StartAsync();
        await Eventually.BecomesTrueAsync(async () => (await locks.Job(Name).GetStatusAsync()).Scheduler?.JobType is not null, "the job is hosted");
        await instance._time.UntilArmedAsync();
        return instance;
    }

    /// <summary>Wakes the instance repeatedly until the task has completed.</summary>
    public async Task WakeUntilAsync(Task task)
    {
        await Eventually.BecomesTrueAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMinutes(1));
                return task.IsCompleted;
            },
            "the task has completed",
            TestTimeouts.LongOperation);
        await task;
    }

    public Task StopAsync() => WakeUntilAsync(_host.StopAsync());

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _host.Dispose();
    }

    private sealed class Export(JobInstance instance) : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken)
        {
            instance.Runs.Enqueue(run);
            return instance.Work(cancellationToken);
        }
    }
}
