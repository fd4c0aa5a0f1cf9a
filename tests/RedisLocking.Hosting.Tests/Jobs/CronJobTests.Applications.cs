using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

public sealed partial class CronJobTests
{
    private const string TwoApplicationsWarning = "is also scheduled by";

    [Theory]
    [InlineData("Shop", "00:00 #2")]
    [InlineData("Billing", null)]
    public async Task Incomplete_occurrence_of_another_schedule_is_resumed_only_by_the_same_application(string application, string? expectedRun)
    {
        // The Shop application leaves the 00:00 occurrence of an hourly schedule incomplete.
        var shopJob = _locks.Job("report", new() { Scheduler = new("Shop") { Schedule = "0 * * * * (UTC)" } });
        await Should.ThrowAsync<IOException>(() => shopJob.RunOnceAsync(Midnight, (_, _) => throw new IOException()));

        await using var server = await StartAsAsync(application, "5 * * * *");

        await WaitUntilNextDueAsync(5, server);
        _runs.SingleOrDefault().ShouldBe(expectedRun);
        server.Log.Count(TwoApplicationsWarning).ShouldBe(expectedRun is null ? 1 : 0);
    }

    [Fact]
    public async Task Two_applications_with_one_job_class_run_each_occurrence_once_and_log_one_warning_per_hour()
    {
        await using var api = await StartAsAsync("Api", EachMinute);
        await WaitUntilNextDueAsync(1, api);
        await using var worker = await StartAsAsync("Worker", EachMinute);

        await AdvanceAsync(3, api, worker);

        _runs.ShouldBe(["00:01 #1", "00:02 #1", "00:03 #1"]);
        api.Log.Count("Job 'report' of 'Api' (Production) is also scheduled by 'Worker' (Production)").ShouldBe(1);
        worker.Log.Count(TwoApplicationsWarning).ShouldBe(1);
    }

    [Fact]
    public async Task Startup_fails_while_another_environment_hosts_the_job()
    {
        await using var production = await StartAsAsync("Shop", EachMinute);
        await WaitUntilNextDueAsync(1, production);

        var error = await Should.ThrowAsync<InvalidOperationException>(() => StartAsAsync("Shop", EachMinute, "Staging"));

        error.Message.ShouldStartWith("Job 'report' of 'Shop' (Staging) cannot run, because 'Shop' (Production) hosts a job with that name");
        error.Message.ShouldContain("KeyPrefix");
        await AdvanceAsync(1, production);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Fact]
    public async Task Startup_fails_while_another_application_has_the_name_unless_Application_refers_to_its_owner()
    {
        await ReserveAsync("Billing");

        var error = await Should.ThrowAsync<InvalidOperationException>(() => StartAsAsync("Shop", EachMinute));
        error.Message.ShouldContain("(Billing.Cleanup, Billing)");
        error.Message.ShouldMatch("occurrences. If the application was renamed.*set JobSchedulerOptions.Application to 'Billing'.*NamePrefix");

        await using var renamed = await StartAsAsync("Shop", EachMinute, configureScheduler: options => options.Application = "Billing");
        await AdvanceAsync(1, renamed);
        _runs.ShouldBe(["00:01 #1"]);
    }

    [Fact]
    public async Task Another_environment_continues_the_record_after_the_owner_has_stopped()
    {
        await using (var development = await StartAsAsync("Shop", EachMinute, "Development"))
            await AdvanceAsync(1, development);

        await using var production = await StartAsAsync("Shop", EachMinute);

        await WaitUntilNextDueAsync(2, production);
        _runs.ShouldBe(["00:01 #1"]);
        production.Log.Count(TwoApplicationsWarning).ShouldBe(1);
    }

    [Fact]
    public async Task Instance_that_starts_during_an_outage_logs_an_error_and_leaves_the_other_job_unchanged()
    {
        await ReserveAsync("Billing");
        var outage = _locks.Fail("report");
        await using var shop = await StartAsAsync("Shop", EachMinute);
        await _time.UntilArmedAsync();

        outage.Dispose();
        _time.Advance(Minute);
        await Eventually.BecomesTrueAsync(() => shop.Log.Count("its name belongs to a different job") == 1, "the error is logged");
        await shop.StopAsync();

        _runs.ShouldBeEmpty();
        (await _locks.Job("report").GetStatusAsync()).Scheduler!.JobType.ShouldBe("Billing.Cleanup, Billing");
    }

    [Fact]
    public async Task NamePrefix_separates_the_jobs_of_two_applications()
    {
        await using var shop = await StartAsAsync("Shop", EachMinute);
        await using var billing = await StartAsAsync("Billing", EachMinute, configureScheduler: options => options.NamePrefix = "billing:");

        await AdvanceAsync(1, shop, billing);

        _runs.ShouldBe(["00:01 #1", "00:01 #1"]);
        (await _locks.Job("billing:report").GetStatusAsync()).StartedBy!.Application.ShouldBe("Billing");
        shop.Log.Count(TwoApplicationsWarning).ShouldBe(0);
        billing.Log.Count(TwoApplicationsWarning).ShouldBe(0);
    }

    [Fact]
    public async Task No_warning_is_logged_if_applications_intentionally_share_a_job()
    {
        await using var web = await StartAsAsync("Web", "@every_minute", configureScheduler: options => options.Application = "shop");
        await using var worker = await StartAsAsync("Worker", EachMinute, "Canary", options => options.Application = "shop");

        await AdvanceAsync(2, web, worker);

        _runs.ShouldBe(["00:01 #1", "00:02 #1"]);
        web.Log.Lines.Concat(worker.Log.Lines).ShouldNotContain(line => line.Contains(TwoApplicationsWarning) || line.Contains(TwoSchedulesWarning));
    }

    [Fact]
    public async Task Startup_fails_if_JobSchedulerOptions_are_invalid()
    {
        (await GetStartupErrorAsync(options => options.NamePrefix = new string('a', 2_000))).ShouldStartWith("JobSchedulerOptions.NamePrefix is invalid.");
        (await GetStartupErrorAsync(options => options.Application = " ")).ShouldStartWith("JobSchedulerOptions.Application is invalid.");

        async Task<string> GetStartupErrorAsync(Action<JobSchedulerOptions> configureScheduler) =>
            (await Should.ThrowAsync<InvalidOperationException>(() => StartAsAsync("Shop", EachMinute, configureScheduler: configureScheduler))).Message;
    }

    private Task<CronServer> StartAsAsync(
        string application, string cron, string environment = "Production", Action<JobSchedulerOptions>? configureScheduler = null) =>
        CronServer.StartAsync(_locks, _time, cron, Succeed, build: builder =>
        {
            builder.Environment.ApplicationName = application;
            builder.Environment.EnvironmentName = environment;
            builder.Services.Configure(configureScheduler ?? (_ => { }));
        });
}
