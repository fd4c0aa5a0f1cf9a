using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

// Covers the reservation of a job's name: its renewal, its expiration, and the wait for it after a class was renamed.
public sealed partial class CronJobTests
{
    private const int NameTakenEvent = 32;
    private const int WaitingForNameEvent = 33;
    private const string OtherJobType = "Billing.Cleanup, Billing";

    private static readonly JobScheduler OtherClass = new("Shop") { Environment = "Production", Schedule = $"{EachMinute} (UTC)", JobType = OtherJobType };

    [Fact]
    public async Task Job_with_a_renamed_class_waits_as_Degraded_and_starts_when_the_owner_has_stopped()
    {
        await ReserveAsync("Shop");
        await using var renamed = await StartAsAsync("Shop", EachMinute);
        await _time.UntilArmedAsync();
        _time.Advance(Minute);
        await _time.UntilArmedAsync();

        _runs.ShouldBeEmpty();
        var health = await renamed.CheckHealthAsync();
        health.Status.ShouldBe(HealthStatus.Degraded);
        health.Entries["redislocking-jobs"].Description.ShouldNotBeNull().ShouldContain(OtherJobType);
        renamed.Log.CountEvent(WaitingForNameEvent).ShouldBe(1);
        renamed.Log.CountEvent(NameTakenEvent).ShouldBe(0);
        renamed.Log.Count("NamePrefix").ShouldBe(0);

        // The owner stops without having run 00:01.
        await RecordAsync(OtherClass with { JobType = null });
        _time.Advance(TimeSpan.FromSeconds(5));

        await WaitUntilNextDueAsync(2, renamed);
        _runs.ShouldBe(["00:01 #1"]);
        (await renamed.CheckHealthAsync()).Status.ShouldBe(HealthStatus.Healthy);
        renamed.Log.Count(TwoApplicationsWarning).ShouldBe(0);
    }

    [Fact]
    public async Task Unrelated_application_with_the_same_name_takes_no_occurrence_and_logs_an_error_after_two_hours()
    {
        await ReserveAsync("Shop");
        await using var unrelated = await StartAsAsync("Shop", EachMinute);
        await _time.UntilArmedAsync();

        await AdvanceWhileReservedAsync(minutes: 119);
        unrelated.Log.CountEvent(NameTakenEvent).ShouldBe(0);
        await AdvanceWhileReservedAsync(minutes: 1);
        unrelated.Log.CountEvent(NameTakenEvent).ShouldBe(1);
        await AdvanceWhileReservedAsync(minutes: 60);

        unrelated.Log.CountEvent(NameTakenEvent).ShouldBe(2);
        unrelated.Log.CountEvent(WaitingForNameEvent).ShouldBe(1);
        (await unrelated.CheckHealthAsync()).Status.ShouldBe(HealthStatus.Degraded);
        ShouldReportNoSuccess(unrelated);
        _runs.ShouldBeEmpty();

        async Task AdvanceWhileReservedAsync(int minutes)
        {
            for (var minute = 0; minute < minutes; minute++)
            {
                await ReserveAsync("Shop");
                _time.Advance(Minute);
                await _time.UntilArmedAsync();
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reservation_of_a_crashed_application_expires_after_two_minutes(bool wasKilledDuringRun)
    {
        if (wasKilledDuringRun)
            await Should.ThrowAsync<IOException>(() => _locks.Job("report").RunOnceAsync(Midnight, (_, _) => throw new IOException()));
        await ReserveAsync("Billing");
        _time.Advance(TimeSpan.FromSeconds(119));
        await Should.ThrowAsync<InvalidOperationException>(() => StartAsAsync("Shop", EachMinute));
        _time.Advance(TimeSpan.FromSeconds(1));

        await using var shop = await StartAsAsync("Shop", EachMinute);

        await Eventually.BecomesTrueAsync(async () => (await GetSchedulerAsync()).Application == "Shop", "the name is reserved again");
    }

    // Version 4 of the record has a job type without a time, which remains there if its process was killed.
    [Fact]
    public async Task Reservation_without_a_time_does_not_block_another_job()
    {
        await RecordAsync(OtherClass with { Application = "Billing" });

        await using var shop = await StartAsAsync("Shop", EachMinute);

        await Eventually.BecomesTrueAsync(async () => (await GetSchedulerAsync()).Application == "Shop", "the name is reserved again");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Owner_renews_its_reservation_while_it_is_idle_and_during_a_run(bool isRunning)
    {
        await using var owner = isRunning
            ? await StartRunAsync("1 0 * * *", (_, cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken))
            : await StartAsAsync("Shop", "@yearly");

        for (var minute = 0; minute < 5; minute++)
        {
            await _time.UntilArmedAsync();
            _time.Advance(Minute);
            await Eventually.BecomesTrueAsync(async () => (await GetSchedulerAsync()).ReservedAt > _time.GetUtcNow() - Minute, "the name is renewed");
        }

        await Should.ThrowAsync<InvalidOperationException>(() => StartAsAsync("Shop", EachMinute, "Staging"));
    }

    [Fact]
    public async Task Previous_owner_neither_renews_nor_releases_the_reservation_of_its_successor()
    {
        await using var previous = await StartRunAsync(EachMinute, (_, cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken));
        await ReserveAsync("Billing");

        _time.Advance(Minute);
        await previous.StopAsync();

        (await GetSchedulerAsync()).JobType.ShouldBe(OtherJobType);
    }

    [Fact]
    public async Task Multiple_jobs_share_one_health_check()
    {
        await using var server = await CronServer.StartAsync(
            _locks, _time, EachMinute, Succeed, build: builder => builder.Services.AddCronJob<Cleanup>("cleanup", EachMinute));

        (await server.CheckHealthAsync()).Entries.Keys.ShouldBe(["redislocking-jobs"]);
    }

    /// <summary>Writes the record of an application that is hosting another job class under the same name.</summary>
    private Task ReserveAsync(string application) => RecordAsync(OtherClass with { Application = application, ReservedAt = _time.GetUtcNow() });

    private Task RecordAsync(JobScheduler scheduler) => _locks.Job("report", new() { Scheduler = scheduler }).RecordSchedulerAsync(Midnight).AsTask();

    private async Task<JobScheduler> GetSchedulerAsync() => (await _locks.Job("report").GetStatusAsync()).Scheduler.ShouldNotBeNull();

    private sealed class Cleanup : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
