using Hangfire;
using Hangfire.InMemory;
using Microsoft.Extensions.Hosting;
using Quartz;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Replaces all application instances while a documented job runs. Each scheduler has separate storage, which is lost with its instance.</summary>
public sealed class SchedulerDeploymentTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private static readonly DateTimeOffset Due = new(2024, 1, 1, 2, 0, 0, TimeSpan.Zero);

    public static MatrixTheoryData<bool, bool> Deployments => new([true, false], [true, false]);

    [Theory]
    [MemberData(nameof(Deployments))]
    public Task Quartz_run_survives_a_deployment_with_and_without_the_library(bool usesLibrary, bool firstRunFails) =>
        DeployAsync<QuartzService>(usesLibrary, firstRunFails);

    [Theory]
    [MemberData(nameof(Deployments))]
    public Task Hangfire_run_survives_a_deployment_with_and_without_the_library(bool usesLibrary, bool firstRunFails) =>
        DeployAsync<HangfireService>(usesLibrary, firstRunFails);

    private async Task DeployAsync<TScheduler>(bool usesLibrary, bool firstRunFails)
        where TScheduler : SchedulerService
    {
        UsesLibrary = usesLibrary;
        var reports = new WrittenReports();
        var firstWrite = reports.Faults.PauseNext();
        var first = await StartAsync(configure: AddScheduler);
        await firstWrite.WaitUntilReachedAsync();
        var secondWrite = reports.Faults.PauseNext();
        var second = await StartAsync(configure: AddScheduler);
        await (usesLibrary ? WaitForWaiterAsync("nightly-report") : secondWrite.WaitUntilReachedAsync());

        List<Task> shutdowns = [];
        foreach (var instance in new[] { first, second })
        {
            shutdowns.Add(Task.Run(() => instance.StopAsync()));
            await instance.Services.GetServices<IHostedService>().OfType<TScheduler>().Single().Stopping.WithTestTimeout();
            await StartAsync(); // A new instance has no trigger for the occurrence.
        }

        if (firstRunFails)
            firstWrite.Fail();
        else
            await firstWrite.ResumeAsync();
        if (firstRunFails || !usesLibrary)
            await secondWrite.ResumeAsync();
        await Task.WhenAll(shutdowns).WithTestTimeout();

        reports.Occurrences.Count.ShouldBe(usesLibrary || firstRunFails ? 1 : 2);
        if (usesLibrary)
            (await Locks.Job("nightly-report").GetStatusAsync()).LastCompleted.ShouldBe(Due);

        void AddScheduler(WebApplicationBuilder builder)
        {
            builder.Services.AddSingleton(reports).Configure<HostOptions>(host => host.ShutdownTimeout = TestTimeouts.LongOperation);

            // The first service stops last, so the run continues after the library's services have stopped.
            builder.Services.Insert(0, ServiceDescriptor.Singleton<IHostedService, TScheduler>());
        }
    }

    /// <summary>Writes the report without the library.</summary>
    public sealed class PlainReport(WrittenReports reports) : IJob
    {
        public ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken) => new(reports.WriteAsync(Due, cancellationToken));

        public Task RunAsync() => reports.WriteAsync(Due, CancellationToken.None);
    }

    /// <summary>Triggers one occurrence, and waits for its job at shutdown, as the hosting packages of the schedulers do.</summary>
    private abstract class SchedulerService : BackgroundService
    {
        private readonly TaskCompletionSource _stopping = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Stopping => _stopping.Task;

        public override Task StopAsync(CancellationToken cancellationToken)
        {
            _stopping.TrySetResult();
            return base.StopAsync(cancellationToken);
        }
    }

    private sealed class QuartzService(WrittenReports reports, ILockProvider? locks = null) : SchedulerService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            IJob job = locks is null ? new PlainReport(reports) : new QuartzTests.NightlyReport(locks, reports);
            var scheduler = await new RecordingJobFactory(job).CreateSchedulerAsync();
            var trigger = TriggerBuilder.Create()
                .StartAt(Due)
                .WithSimpleSchedule(once => once.WithMisfireInstruction(SimpleTriggerMisfireInstruction.IgnoreMisfires))
                .Build();
            await scheduler.ScheduleJob(JobBuilder.Create<RecordingJobFactory>().Build(), trigger, cancellationToken: stoppingToken);
            await scheduler.Start(stoppingToken);

            await Stopping;
            await scheduler.Shutdown(waitForJobsToComplete: true, CancellationToken.None);
        }
    }

    private sealed class HangfireService(WrittenReports reports, ILockProvider? locks = null) : SchedulerService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            using var storage = new InMemoryStorage();
            using var connection = storage.GetConnection();
            var client = new BackgroundJobClient(storage);
            var jobId = locks is null
                ? client.Enqueue<PlainReport>(job => job.RunAsync())
                : client.Enqueue<HangfireTests.NightlyReport>(job => job.RunAsync(null!, default));
            connection.SetJobParameter(jobId, "Time", $"{Due.ToUnixTimeSeconds()}");
            object report = locks is null ? new PlainReport(reports) : new HangfireTests.NightlyReport(locks, reports);
            using var server = HangfireServers.Start(storage, report, stopTimeout: TestTimeouts.LongOperation);

            await Stopping;
            server.SendStop();
            await server.WaitForShutdownAsync(CancellationToken.None);
        }
    }
}
