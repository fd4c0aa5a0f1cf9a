using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Verifies that an invalid job registration fails with a message that gives the reason.</summary>
[Tier.Unit]
public sealed class CronRegistrationTests
{
    [Theory]
    [InlineData("", "UTC", "'' has 0 fields. Write five fields")]
    [InlineData("0 2 * *", "UTC", "has 4 fields")]
    [InlineData("0 0 2 * * ? 2030", "UTC", "has 7 fields")]
    [InlineData("0 25 * * *", "UTC", "'0 25 * * *' is invalid (Hours: ")]
    [InlineData("H 2 * * *", "UTC", "H is not supported")]
    [InlineData("0 0 15,L * ?", "UTC", "a separate name for each of these expressions: '0 0 15 * ?' and '0 0 L * ?'.")]
    [InlineData("0 0 0 LW,1,15 * *", "UTC", "'0 0 0 1,15 * *' and '0 0 0 LW * *'.")]
    [InlineData("0 8 * * MON#1,MON#3", "UTC", "'0 8 * * MON#1' and '0 8 * * MON#3'.")]
    [InlineData("0 8 * * WED,FRIL", "UTC", "'0 8 * * WED' and '0 8 * * FRIL'.")]
    [InlineData("0 25 15,L * *", "UTC", "is invalid (Hours: ")]
    [InlineData("@nightly", "UTC", "'@nightly' is invalid")]
    [InlineData("0 2 30 2 *", "UTC", "specifies a day that does not exist")]
    [InlineData("0 2 * * *", "Europe/Berlim", "The time zone 'Europe/Berlim' is unknown on this machine. Use an IANA name")]
    [InlineData("0 2 * * *", "", "The time zone '' is unknown")]
    public void AddCronJob_throws_for_an_invalid_expression_or_time_zone(string cron, string zone, string reason)
    {
        var exception = Should.Throw<ArgumentException>(() => new ServiceCollection().AddCronJob<Report>("report", cron, options => options.TimeZone = zone));

        exception.Message.ShouldStartWith("Job 'report': ");
        exception.Message.ShouldContain(reason);
    }

    [Theory]
    [InlineData("0 0 8 ? * 2", "0 0 8 ? * MON")]
    [InlineData("0 0 8 ? * 2-6", "0 0 8 ? * MON-FRI")]
    [InlineData("0 0 8 ? * 1,7", "0 0 8 ? * SUN,SAT")]
    [InlineData("0 0 8 ? * 6#3", "0 0 8 ? * FRI#3")]
    [InlineData("0 0 8 ? * 6L", "0 0 8 ? * FRIL")]
    [InlineData("0 2 * * ? *", "0 2 * * *")]
    [InlineData("0/15 * * * ? *", "0/15 * * * *")]
    [InlineData("0 8 1 * ? *", "0 8 1 * *")]
    [InlineData("0 8 ? * 2 *", "0 8 * * MON")]
    [InlineData("0 8 ? * MON *", "0 8 * * MON")]
    [InlineData("cron(0 2 * * ? *)", "0 2 * * *")]
    [InlineData("0 2 * * ? 2030", "0 2 * * *")]
    public void AddCronJob_throws_for_a_Quartz_or_EventBridge_expression_and_shows_an_accepted_equivalent(string cron, string equivalent)
    {
        var exception = Should.Throw<ArgumentException>(() => new ServiceCollection().AddCronJob<Report>("report", cron));

        exception.Message.ShouldContain($"write '{equivalent}'", Case.Insensitive);
        CronSchedule.Parse(equivalent, "UTC").Text.ShouldBe($"{equivalent} (UTC)");
    }

    [Theory]
    [InlineData("0 0 8 ? * MON#2")]
    [InlineData("0 0 8 ? * 1-7")]
    [InlineData("0 0 8 ? * */2")]
    [InlineData("0 0 8 ? * 0,6")]
    [InlineData("0 0 8 * * 2")]
    [InlineData("0 0 8 2 * ?")]
    [InlineData("0 2 ? * *")]
    [InlineData("*/15 * * * * *")]
    public void Expression_with_only_one_meaning_is_accepted(string cron) => CronSchedule.Parse(cron, "UTC").Text.ShouldBe($"{cron} (UTC)");

    [Fact]
    public void Recorded_schedule_is_read_even_if_AddCronJob_rejects_its_expression() =>
        CronSchedule.Parse("0 0 8 * * TUE", "UTC").IsSameAs("0 0 8 ? * 2 (UTC)").ShouldBeTrue();

    [Fact]
    public void AddCronJob_throws_for_an_invalid_option()
    {
        GetError(options => options.MaxAttempts = 0).ShouldContain("MaxAttempts must be 1 or more");
        GetError(options => options.RetryDelay = TimeSpan.FromHours(25)).ShouldContain("RetryDelay must be between 0 and 24 h");
        GetError(options => options.RetryDelay = Timeout.InfiniteTimeSpan).ShouldContain("RetryDelay must be between 0 and 24 h");
        GetError(options => options.MissedRuns = (MissedRuns)7).ShouldContain("MissedRuns must be");

        static string GetError(Action<CronJobOptions> configure) =>
            Should.Throw<ArgumentException>(() => new ServiceCollection().AddCronJob<Report>("report", "@daily", configure)).Message;
    }

    [Fact]
    public void AddCronJob_throws_for_a_duplicate_name() =>
        Should.Throw<ArgumentException>(() => new ServiceCollection().AddCronJob<Report>("report", "@daily").AddCronJob<Report>("report", "@hourly"))
            .Message.ShouldContain("A job named 'report' is already registered");

    [Fact]
    public async Task Startup_fails_if_a_dependency_of_a_job_is_not_registered() =>
        (await GetStartupErrorAsync(services => services.AddInMemoryLocking().AddCronJob<Report>("report", "@daily"))).ShouldContain(nameof(HttpClient));

    [Fact]
    public async Task Startup_fails_if_a_factory_for_a_job_dependency_needs_an_unregistered_service() =>
        (await GetStartupErrorAsync(services => services
            .AddInMemoryLocking()
            .AddScoped(scope => new HttpClient(scope.GetRequiredService<HttpMessageHandler>()))
            .AddCronJob<Report>("report", "@daily"))).ShouldContain(nameof(HttpMessageHandler));

    [Fact]
    public async Task Exception_from_a_job_dependency_at_startup_is_only_logged()
    {
        using var log = new RecordedLog(LogLevel.Warning);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton<ILoggerFactory>(log).AddInMemoryLocking().AddCronJob<Report>("report", "@daily")
            .AddScoped<HttpClient>(_ => throw new InvalidOperationException("no such table"));
        using var host = builder.Build();

        await host.StartAsync();
        await host.StopAsync();

        log.Lines.ShouldContain(line => line.Contains("Job 'report' could not be created") && line.Contains("no such table"));
    }

    [Fact]
    public async Task Startup_fails_if_the_keyed_provider_of_a_job_is_not_registered() =>
        (await GetStartupErrorAsync(services => services
            .AddInMemoryLocking()
            .AddCronJob<Report>("report", "@daily", options => options.ProviderKey = "other"))).ShouldContain(nameof(ILockProvider));

    private static async Task<string> GetStartupErrorAsync(Action<IServiceCollection> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        add(builder.Services);
        using var host = builder.Build();
        return (await Should.ThrowAsync<InvalidOperationException>(() => host.StartAsync())).Message;
    }

    private sealed class Report(HttpClient client) : ICronJob
    {
        public Task RunAsync(JobRun run, CancellationToken cancellationToken) => Task.FromResult(client);
    }
}
