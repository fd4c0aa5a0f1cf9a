using System.Net;
using Microsoft.Playwright;
using RedisLocking.Server.Tests.Jobs;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the button that requests an extra run of a job.</summary>
[Tier.System]
public sealed class RunNowTests(DashboardBrowser browser)
{
    private const string Button = $"Run now: {JobInstance.Name}";
    private const string Subject = $"The extra run of {JobInstance.Name}";

    [Fact]
    public async Task Run_needs_confirmation_and_its_notice_follows_the_row()
    {
        await using var service = await DashboardService.StartWithKeysAsync();
        await FailedJob.CreateAsync(service.Locks, "crontab", "0 2 * * * (UTC)");
        await using var instance = await JobInstance.StartAsync(service.Locks);
        var work = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        instance.Work = work.Task.WaitAsync;
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.AdminKey);
            await page.Button(Button).ClickAsync();
            await Expect(page.Dialog.GetByRole(AriaRole.Heading)).ToHaveTextAsync($"Run {JobInstance.Name}?");
            await Expect(page.Button("Cancel")).ToBeFocusedAsync();
            await page.Button("Cancel").ClickAsync();
            await Expect(page.Button("Run now: crontab")).ToHaveCountAsync(0);
            (await service.Locks.Job(JobInstance.Name).GetStatusAsync()).LastRequestedRun.ShouldBeNull();

            await RequestAsync(page);
            await ExpectAsync(page, "requested", "was requested");
            await Expect(page.Button(Button)).ToHaveCountAsync(0);
            await instance.WakeUntilAsync(ExpectAsync(page, "running", "is running"));
            work.SetException(new IOException("The database is unavailable."));
            await ExpectAsync(page, "failed", "failed");

            instance.Work = static cancellationToken => Task.Delay(Timeout.Infinite, cancellationToken);
            await RequestAsync(page);
            await instance.WakeUntilAsync(ExpectAsync(page, "running", "is running"));
            await instance.StopAsync();
            await ExpectAsync(page, "interrupted", "was interrupted");
        }, "#/jobs");
        instance.Runs.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Reader_sees_a_requested_run_but_has_no_button()
    {
        var time = new ManualTime();
        await using var locks = new InMemoryLockProvider(timeProvider: time);
        await using var service = await DashboardService.StartWithKeysAsync(locks.Administration);
        await locks.Job("report", new() { Scheduler = new("Shop") { Schedule = "@yearly (UTC)" } }).RecordSchedulerAsync(time.GetUtcNow());
        await locks.Administration.RequestJobRunAsync("report");
        time.Advance(TimeSpan.FromHours(1));
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);

            await Expect(page.Page.Locator(".extra-run .event")).ToHaveTextAsync("expired");
            await Expect(page.Page.Locator("main button")).ToHaveCountAsync(0);
        }, "#/jobs");
    }

    [Fact]
    public async Task Dialog_that_was_opened_before_another_requested_run_does_not_run_the_job_again()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await using var instance = await JobInstance.StartAsync(service.Locks);
        await browser.VisitAsync(service, async page =>
        {
            await page.Button(Button).ClickAsync();
            (await service.Http.PostAsync($"/v1/job-runs/{JobInstance.Name}")).Status.ShouldBe(HttpStatusCode.Accepted);
            await instance.WakeUntilAsync(Expect(page.Page.Locator(".extra-run .event")).ToHaveTextAsync("succeeded"));

            await page.Button("Run now").ClickAsync();

            await Expect(page.Page.Locator("main .result")).ToContainTextAsync($"{Subject} was rejected. The number of requested runs has changed.");
        }, "#/jobs");
        (await service.Locks.Job(JobInstance.Name).GetStatusAsync()).LastRequestedRun.ShouldNotBeNull().FinishedAt.ShouldNotBeNull();
    }

    [Fact]
    public async Task Notice_reports_the_state_of_a_request_whose_response_was_lost()
    {
        await using var service = await DashboardService.StartAnonymousAsync();
        await using var instance = await JobInstance.StartAsync(service.Locks);
        await browser.VisitAsync(service, async page =>
        {
            await page.Page.RouteAsync("**/job-runs/**", async route =>
            {
                await route.FetchAsync();
                await route.AbortAsync();
            });

            await RequestAsync(page);

            await ExpectAsync(page, "requested", "was requested");
        }, "#/jobs");
    }

    [Fact]
    public async Task Job_runs_on_request_with_a_Cluster()
    {
        await using var cluster = await RedisCluster.StartAsync(primaries: 3, withReplicas: false, nodeTimeout: TimeSpan.FromMinutes(10));
        await using var service = await DashboardService.StartAnonymousAsync(cluster);
        await using var instance = await JobInstance.StartAsync(service.Locks);
        await browser.VisitAsync(service, async page =>
        {
            await RequestAsync(page);

            await instance.WakeUntilAsync(ExpectAsync(page, "succeeded", "succeeded"));
        }, "#/jobs");
        instance.Runs.ShouldHaveSingleItem().IsRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Request_survives_a_Sentinel_failover_and_the_page_follows_its_run()
    {
        await using var redis = await RedisWithSentinels.StartAsync();
        await using var service = await DashboardService.StartAnonymousAsync(redis);
        await using var instance = await JobInstance.StartAsync(service.Locks);
        await browser.VisitAsync(service, async page =>
        {
            await RequestAsync(page);
            await ExpectAsync(page, "requested", "was requested");
            await Eventually.BecomesTrueAsync(() => IsRequestReplicatedAsync(redis), "the replicas have the request");

            await redis.FailoverAsync();

            await instance.WakeUntilAsync(ExpectAsync(page, "succeeded", "succeeded"));
            await Expect(page.ErrorBanner).ToBeHiddenAsync();
            await page.WaitUntilLiveAsync();
        }, "#/jobs");
        instance.Runs.ShouldHaveSingleItem().IsRequested.ShouldBeTrue();
    }

    private static async Task<bool> IsRequestReplicatedAsync(RedisWithSentinels redis)
    {
        var states = await Task.WhenAll(redis.Servers.Select(server => server.CliAsync("HGET", $"locks:{{{JobInstance.Name}}}:job", "run_state")));
        return states.All(state => state.Text == "requested");
    }

    private static async Task RequestAsync(DashboardPage page)
    {
        await page.Button(Button).ClickAsync();
        await page.Button("Run now").ClickAsync();
    }

    private static async Task ExpectAsync(DashboardPage page, string state, string notice)
    {
        await Expect(page.Page.Locator(".extra-run .event")).ToHaveTextAsync(state);
        await Expect(page.Page.Locator("main .result")).ToContainTextAsync($"{Subject} {notice}");
    }
}
