using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;
using RedisLocking.Jobs;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.Server.Tests.Jobs;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard page that lists and retries jobs.</summary>
[Tier.System]
public sealed class JobsPageTests(DashboardBrowser browser)
{
    [Fact]
    public async Task Abandoned_job_is_listed_first_and_its_retry_succeeds_once_on_two_instances()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis, "Redis:KeyPrefix=locks");
        await service.Locks.Job("cleanup").RunOnceAsync(FailedJob.Occurrence, (_, _) => Task.CompletedTask);
        await FailedJob.CreateAsync(service.Locks, "invoice-export", "0 2 * * * (UTC)");
        var time = new ManualTime();
        var runs = new ConcurrentQueue<JobRun>();
        var options = new RedisLockOptions { ConnectionString = redis.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) };
        await using var firstLocks = new RedisLockProvider(options);
        await using var secondLocks = new RedisLockProvider(options);
        using var first = await StartInstanceAsync(firstLocks, time, runs);
        using var second = await StartInstanceAsync(secondLocks, time, runs);

        await browser.VisitAsync(service, async page =>
        {
            var states = page.Page.Locator("tbody .event");
            await page.Link("Jobs").ClickAsync();
            await Expect(states).ToHaveTextAsync(["abandoned", "succeeded"]);
            await time.UntilArmedAsync(2);

            // Both clicks are sent before the page can remove the button.
            await page.Button("Retry invoice-export").EvaluateAsync("button => { button.click(); button.click(); }");
            await Expect(states).ToHaveTextAsync(["retry requested", "succeeded"]);
            time.Advance(TimeSpan.FromMinutes(1));

            await Expect(states).ToHaveTextAsync(["succeeded", "succeeded"]);
        });

        await time.UntilArmedAsync(2);
        await Task.WhenAll(first.StopAsync(), second.StopAsync());
        runs.Select(run => (run.Occurrence, run.Attempt)).ShouldBe([(FailedJob.Occurrence, 2)]);
    }

    [Fact]
    public async Task Job_becomes_overdue_when_its_instances_stop_and_recovers_when_one_returns()
    {
        var monday = FailedJob.Occurrence;
        var time = new ManualTime(monday);
        await using var locks = new InMemoryLockProvider(timeProvider: time);
        await using var service = await DashboardService.StartAnonymousAsync(locks.Administration);
        var weekly = locks.Job("archive", new() { Scheduler = new("Shop") { Schedule = "0 2 * * MON (UTC)" } });
        await weekly.RunOnceAsync(monday, (_, _) => Task.CompletedTask);
        using var first = await StartInstanceAsync(locks, time, runs: [], "@hourly");
        using var second = await StartInstanceAsync(locks, time, runs: [], "@hourly");

        await browser.VisitAsync(service, async page =>
        {
            var states = page.Page.Locator("tbody .job-state");
            var summary = page.Page.Locator(".summary");
            await Expect(states).ToHaveTextAsync(["succeeded", "not started"]);
            await time.UntilArmedAsync(2);
            time.Advance(TimeSpan.FromHours(1));
            await Expect(states).ToHaveTextAsync(["succeeded", "succeeded"]);

            await Task.WhenAll(first.StopAsync(), second.StopAsync());
            time.Advance(TimeSpan.FromHours(32));
            await Expect(states).ToHaveTextAsync(["succeeded overdue", "succeeded"]);
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(["invoice-export", "archive"]);
            await Expect(summary).ToContainTextAsync("2 jobs, 0 abandoned, 1 overdue.");
            (await service.Http.GetAsync("/v1/jobs"))["jobs"].ShouldStartWith("""[{"name":"invoice-export","state":"succeeded",""");

            using var returned = await StartInstanceAsync(locks, time, runs: [], "@hourly");
            await Expect(states).ToHaveTextAsync(["succeeded", "succeeded"]);
            await Expect(summary).ToContainTextAsync("0 overdue.");
            await returned.StopAsync();
        }, "#/jobs");
    }

    [Fact]
    public async Task Crontab_job_whose_retry_never_starts_is_overdue_and_can_be_retried()
    {
        await using var locks = new InMemoryLockProvider(timeProvider: new ManualTime(FailedJob.Occurrence.AddHours(6)));
        await using var service = await DashboardService.StartAnonymousAsync(locks.Administration);
        var job = locks.Job("backup", new() { Scheduler = new("backup.sh") { Schedule = "0 2 * * * (UTC)" } });
        await Should.ThrowAsync<IOException>(() => job.RunOnceAsync(FailedJob.Occurrence, (_, _) => throw new IOException("The disk is full.")));

        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.Locator(".summary")).ToContainTextAsync("0 abandoned, 1 overdue.");
            await page.Button("Retry backup").ClickAsync();
            await Expect(page.Page.Locator("main .result")).ToContainTextAsync("A retry of backup was requested.");
            await Expect(page.Page.Locator("tbody .job-state")).ToHaveTextAsync("retry requested"); // It has no overdue mark and no button.
        }, "#/jobs");

        (await job.GetStatusAsync()).IsRetryRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Note_about_a_requested_retry_reports_that_the_retry_failed()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await FailedJob.CreateAsync(service.Locks, "export");
        await browser.VisitAsync(service, async page =>
        {
            await page.Button("Retry export").ClickAsync();
            await Expect(page.Page.Locator("main .result")).ToContainTextAsync("within about a minute");

            await FailedJob.CreateAsync(service.Locks, "export"); // Runs the allowed attempt, which also fails.

            await Expect(page.Page.Locator("main .result")).ToHaveTextAsync("The retry of export failed.");
            await Expect(page.Button("Retry export")).ToBeVisibleAsync();
        }, "#/jobs");
    }

    [Fact]
    public async Task Notice_reports_that_an_interrupted_retry_must_be_started_again()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await FailedJob.CreateAsync(service.Locks, "export");
        await browser.VisitAsync(service, async page =>
        {
            var notice = page.Page.Locator("main .result");
            await page.Button("Retry export").ClickAsync();
            await Expect(notice).ToContainTextAsync("within about a minute");
            using var sigterm = new CancellationTokenSource();
            var attempt = service.Locks.Job("export", new() { MaxAttempts = 1 })
                .RunOnceAsync(FailedJob.Occurrence, (_, cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken), sigterm.Token);
            await Expect(notice).ToHaveTextAsync("The retry of export is running.");

            await sigterm.CancelAsync();
            await Should.ThrowAsync<OperationCanceledException>(attempt);

            await Expect(page.Page.Locator("tbody .job-state")).ToHaveTextAsync("retry requested");
            await Expect(notice).ToContainTextAsync("The retry of export was interrupted, and must be started again.");
        }, "#/jobs");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Job_whose_record_Redis_has_lost_is_not_overdue(bool stopsAfterLoss)
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis);
        var job = service.Locks.Job(JobInstance.Name, new() { Scheduler = new("Shop") { Schedule = $"{JobInstance.Cron} (UTC)" } });
        await job.RecordSchedulerAsync(JobInstance.LatestOccurrence.AddHours(-1));
        await using var instance = await JobInstance.StartAsync(service.Locks);
        await browser.VisitAsync(service, async page =>
        {
            var state = page.Page.Locator("tbody .job-state");
            await Expect(state).ToHaveTextAsync("succeeded");

            await redis.CliAsync("FLUSHALL");
            if (stopsAfterLoss)
                await instance.StopAsync();

            // The row has a button when the instance has recorded its schedule again.
            await instance.WakeUntilAsync(Expect(page.Page.Locator("tr:has(.not-started) button")).ToBeVisibleAsync());
            await Expect(state).ToHaveTextAsync("not started");
            await Expect(page.Page.Locator(".summary")).ToContainTextAsync("0 overdue.");
        }, "#/jobs");
        instance.Runs.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Retry_during_an_outage_reports_the_unknown_outcome_once()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis, TestService.ShortDeadline);
        await FailedJob.CreateAsync(service.Locks, "export");
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Button("Retry export")).ToBeVisibleAsync();
            await redis.KillAsync();

            await page.Button("Retry export").ClickAsync();

            await Expect(page.Page.Locator("main .result"))
                .ToHaveTextAsync("It is unknown whether the retry of export was requested. The lock service or its store is unavailable.");
        }, "#/jobs");
    }

    [Fact]
    public async Task Jobs_page_escapes_markup_fits_a_phone_screen_and_offers_no_retry_to_a_reader()
    {
        const string markup = "<img src=x>";
        await using var service = await DashboardService.StartWithKeysAsync();
        await FailedJob.CreateAsync(service.Locks, markup + "\u202E", schedule: markup.PadRight(300, 's'));
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(markup + @"\u{202e}");
            await Expect(page.Page.Locator("main img, main button")).ToHaveCountAsync(0);
            (await page.Page.Locator("html").EvaluateAsync<int>("html => html.scrollWidth - html.clientWidth")).ShouldBe(0);
        }, "#/jobs", new() { ViewportSize = new() { Width = 320, Height = 700 } });
    }

    private static async Task<IHost> StartInstanceAsync(ILockProvider locks, TimeProvider time, ConcurrentQueue<JobRun> runs, string? cron = null)
    {
        // The schedule follows the Redis clock, so select a time of day that isn't due during the test.
        cron ??= FormattableString.Invariant($"30 {DateTimeOffset.UtcNow.AddHours(12).Hour} * * *");
        var builder = Host.CreateEmptyApplicationBuilder(new() { ApplicationName = "Shop" });
        builder.Services.AddSingleton(locks).AddSingleton(time).AddSingleton(runs);
        builder.Services.AddCronJob<Export>("invoice-export", cron, job => job.MaxAttempts = 1);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Export(ConcurrentQueue<JobRun> runs) : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken)
        {
            runs.Enqueue(run);
            return Task.CompletedTask;
        }
    }
}
