using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Jobs;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Jobs;

/// <summary>
/// Simulates an application with a background service, a job that runs every second, and a leader. It runs until it receives SIGTERM.
/// </summary>
/// <remarks>
/// A run is short, unless it can pop an element from the list <c>long-runs</c> in Redis. With "cancelable", it then waits for its cancellation,
/// and with "stubborn", it never completes. The application prints these lines:
/// <list type="bullet">
/// <item>"started" when the host has started, and "flushed" when the background service is stopped.</item>
/// <item>"long OCCURRENCE" when a long run starts, and "finished OCCURRENCE ATTEMPT" when a short run has done its work.</item>
/// <item>"requested OCCURRENCE" when a requested run starts. If the key <c>long-requested-run</c> exists, it waits for its cancellation.</item>
/// <item>"leading TOKEN TIMESTAMP" for each step of the leader's background task.</item>
/// </list>
/// </remarks>
internal static class DeployedApplication
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(3);

    /// <summary>Runs the application.</summary>
    /// <param name="redis">The connection string.</param>
    /// <param name="jobClass">The name of the job's class: "Report" or "RenamedReport".</param>
    public static async Task RunAsync(string redis, string jobClass)
    {
        Console.WriteLine("ready");
        await using var client = await ConnectionMultiplexer.ConnectAsync($"{redis},connectTimeout=30000,asyncTimeout=30000");
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ApplicationName = "Shop" });
        builder.Services.AddSingleton(client.GetDatabase());
        builder.Services.AddSingleton<ILockProvider>(
            _ => new RedisLockProvider(new RedisLockOptions { ConnectionString = redis, Ttl = Ttl, OperationDeadline = TimeSpan.FromSeconds(30) }));
        builder.Services.AddHostedService<AuditWriter>();
        if (jobClass == nameof(Report))
            AddJob<Report>(builder.Services);
        else
            AddJob<RenamedReport>(builder.Services);
        builder.Services.AddLeaderElectedService<Poller>("poller");

        using var host = builder.Build();
        await host.StartAsync();
        Console.WriteLine("started");
        await host.WaitForShutdownAsync();
    }

    private static void AddJob<TJob>(IServiceCollection services)
        where TJob : class, ICronJob =>
        services.AddCronJob<TJob>("report", "* * * * * *", options => options.MissedRuns = MissedRuns.RunAll);

    private class Report(IDatabase database) : ICronJob
    {
        public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
        {
            var occurrence = run.Occurrence.ToUnixTimeSeconds();
            if (run.IsRequested)
            {
                Console.WriteLine($"requested {occurrence}");
                if (await database.KeyExistsAsync("long-requested-run"))
                    await Task.Delay(Timeout.Infinite, cancellationToken);
                return;
            }

            var longRun = await database.ListLeftPopAsync("long-runs");
            if (longRun.IsNull)
            {
                Console.WriteLine($"finished {occurrence} {run.Attempt}");
                return;
            }

            // Return normally after the cancellation, which must not complete the occurrence.
            Console.WriteLine($"long {occurrence}");
            var stop = longRun == "cancelable" ? cancellationToken : CancellationToken.None;
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed class RenamedReport(IDatabase database) : Report(database);

    /// <summary>Starts a background task, and resigns after a second without waiting for it.</summary>
    private sealed class Poller : ILeaderElectedService
    {
        public Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken)
        {
            _ = PollAsync(leadership.FencingToken.Value, cancellationToken);
            return Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        }

        private static async Task PollAsync(long fencingToken, CancellationToken cancellationToken)
        {
            while (true)
            {
                // Read the clock, which all processes share, before the check. The task was then certainly still running at the printed time.
                var timestamp = Stopwatch.GetTimestamp();
                if (cancellationToken.IsCancellationRequested)
                    return;

                Console.WriteLine($"leading {fencingToken} {timestamp}");
                await Task.Delay(20, CancellationToken.None);
            }
        }
    }

    private sealed class AuditWriter : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Console.WriteLine("flushed");
        }
    }
}
