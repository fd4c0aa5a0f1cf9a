using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Jobs;

public sealed partial class CronJobTests
{
    private const string TwoApplications = "is also scheduled by";

    [Theory]
    [InlineData("Shop", "00:00 #2")]
    [InlineData("Billing", null)]
    public async Task An_open_occurrence_of_another_schedule_is_taken_over_only_by_its_own_application(string application, string? run)
    {
        var shop = _locks.Job("report", new() { Scheduler = new("Shop") { Schedule = "0 * * * * (UTC)" } });
        await Should.ThrowAsync<IOException>(() => shop.RunOnceAsync(Midnight, (_, _) => throw new IOException()));

        await using var server = await StartAsAsync(application, "5 * * * *");

        await UntilDueAsync(5, server);
        _runs.SingleOrDefault().ShouldBe(run);
        server.Log.Count(TwoApplications).ShouldBe(run is null ? 1 : 0);
    }

    [Theory]
    [InlineData("Billing", "Production")]
    [InlineData("Shop", "Staging")]
    public async Task Two_applications_with_one_name_of_a_job_are_both_warned_once_an_hour(string application, string environment)
    {
        await using var shop = await StartAsAsync("Shop", EachMinute);
        await UntilDueAsync(1, shop);
        await using var other = await StartAsAsync(application, EachMinute, environment);

        await PassAsync(3, shop, other);

        shop.Log.Count($"Job 'report' of 'Shop' (Production) is also scheduled by '{application}' ({environment})").ShouldBe(1);
        other.Log.Count(TwoApplications).ShouldBe(1);
    }

    [Fact]
    public async Task A_prefix_keeps_the_jobs_of_an_application_apart()
    {
        await using var shop = await StartAsAsync("Shop", EachMinute);
        await using var billing = await StartAsAsync("Billing", EachMinute, all: options => options.NamePrefix = "billing:");

        await PassAsync(1, shop, billing);

        _runs.ShouldBe(["00:01 #1", "00:01 #1"]);
        (await _locks.Job("billing:report").GetStatusAsync()).StartedBy!.Application.ShouldBe("Billing");
        (shop.Log.Count(TwoApplications) + billing.Log.Count(TwoApplications)).ShouldBe(0);
    }

    [Fact]
    public async Task Applications_that_share_a_job_on_purpose_are_not_warned()
    {
        await using var web = await StartAsAsync("Web", "@every_minute", all: options => options.Application = "shop");
        await using var worker = await StartAsAsync("Worker", EachMinute, "Canary", options => options.Application = "shop");

        await PassAsync(2, web, worker);

        _runs.ShouldBe(["00:01 #1", "00:02 #1"]);
        web.Log.Lines.Concat(worker.Log.Lines).ShouldNotContain(line => line.Contains(TwoApplications) || line.Contains(TwoSchedules));
    }

    [Fact]
    public async Task A_wrong_option_for_all_jobs_stops_the_start()
    {
        (await RefusalAsync(options => options.NamePrefix = new string('a', 2_000))).ShouldStartWith("JobSchedulerOptions.NamePrefix is invalid.");
        (await RefusalAsync(options => options.Application = " ")).ShouldStartWith("JobSchedulerOptions.Application is invalid.");

        async Task<string> RefusalAsync(Action<JobSchedulerOptions> all) =>
            (await Should.ThrowAsync<InvalidOperationException>(() => StartAsAsync("Shop", EachMinute, all: all))).Message;
    }

    private Task<CronServer> StartAsAsync(string application, string cron, string environment = "Production", Action<JobSchedulerOptions>? all = null) =>
        CronServer.StartAsync(_locks, _time, cron, Succeed, build: builder =>
        {
            (builder.Environment.ApplicationName, builder.Environment.EnvironmentName) = (application, environment);
            builder.Services.Configure(all ?? (_ => { }));
        });
}
