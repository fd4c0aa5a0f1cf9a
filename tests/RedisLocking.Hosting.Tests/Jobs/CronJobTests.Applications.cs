using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;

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

    [Theory]
    [InlineData("Billing", "Production")]
    [InlineData("Shop", "Staging")]
    public async Task Two_applications_with_the_same_job_name_each_log_one_warning_per_hour(string application, string environment)
    {
        await using var shop = await StartAsAsync("Shop", EachMinute);
        await WaitUntilNextDueAsync(1, shop);
        await using var other = await StartAsAsync(application, EachMinute, environment);

        await AdvanceAsync(3, shop, other);

        shop.Log.Count($"Job 'report' of 'Shop' (Production) is also scheduled by '{application}' ({environment})").ShouldBe(1);
        other.Log.Count(TwoApplicationsWarning).ShouldBe(1);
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
