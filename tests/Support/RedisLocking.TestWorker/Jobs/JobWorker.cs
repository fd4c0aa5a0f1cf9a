using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Jobs;

namespace RedisLocking.TestWorker.Jobs;

/// <summary>
/// Simulates an application instance whose clock is ahead and that runs a job every second. Each run prints "running OCCURRENCE" and completes after
/// reading a line, so the test can first kill or pause the process that runs it.
/// </summary>
internal static class JobWorker
{
    private const string Name = "report";
    private const int MaxAttempts = 1_000;

    private static readonly LeaseOptions Lease = new() { Ttl = TimeSpan.FromSeconds(1) };

    /// <summary>Runs the job until the process exits.</summary>
    /// <param name="redis">The connection string.</param>
    /// <param name="scheduler">"cron" uses a cron job. "own" calls the job for each second since <paramref name="first"/>, based on the local clock.</param>
    /// <param name="ahead">How far the clock is ahead.</param>
    /// <param name="first">The first occurrence.</param>
    public static async Task RunAsync(string redis, string scheduler, TimeSpan ahead, DateTimeOffset first)
    {
        var time = new ClockAhead(ahead);
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis, OperationDeadline = TimeSpan.FromSeconds(30) }, time);
        Console.WriteLine("ready");
        if (scheduler == "cron")
        {
            await RunCronAsync(locks, time);
        }
        else
        {
            var job = locks.Job(Name, new() { MaxAttempts = MaxAttempts, Lease = Lease });
            await RunCustomSchedulerAsync(job, time, first);
        }
    }

    private static Task RunCronAsync(ILockProvider locks, TimeProvider time)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton(locks);
        builder.Services.AddSingleton(time);
        builder.Services.AddCronJob<Report>(Name, "* * * * * *", options =>
        {
            options.MissedRuns = MissedRuns.RunAll;
            options.MaxAttempts = MaxAttempts;
            options.Lease = Lease;
        });
        return builder.Build().RunAsync();
    }

    private static async Task RunCustomSchedulerAsync(IDistributedJob job, TimeProvider time, DateTimeOffset occurrence)
    {
        while (true)
        {
            while (time.GetUtcNow() < occurrence)
                await Task.Delay(50);
            try
            {
                await job.RunOnceAsync(occurrence, new Report().RunAsync);
                occurrence = occurrence.AddSeconds(1);
            }
            catch (LockException)
            {
                // The next call determines whether the occurrence still has to run.
            }
        }
    }

    private sealed class Report : ICronJob
    {
        // Ignore the cancellation token, so that a paused run continues to completion.
        public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
        {
            Console.WriteLine($"running {run.Occurrence.ToUnixTimeSeconds()}");
            var line = await Task.Run(Console.ReadLine, CancellationToken.None);
            if (line is null)
                Environment.Exit(0);
        }
    }

    private sealed class ClockAhead(TimeSpan ahead) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + ahead;
    }
}
