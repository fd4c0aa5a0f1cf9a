using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using NightlyJob;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

public sealed class NightlyReportTests
{
    private const int Instances = 3;

    [Fact]
    public async Task Exactly_one_instance_writes_the_nightly_report()
    {
        var time = new ManualTime();
        using var log = new RecordedLog(LogLevel.Information);
        await using var locks = new InMemoryLockProvider(timeProvider: time);
        var instances = Enumerable.Range(0, Instances).Select(_ =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
            builder.Services.AddSingleton<ILockProvider>(locks)
                .AddSingleton<TimeProvider>(time)
                .AddSingleton<ILoggerFactory>(log)
                .AddCronJob<NightlyReport>("nightly-report", "0 2 * * *");
            return builder.Build();
        }).ToArray();
        await Task.WhenAll(instances.Select(instance => instance.StartAsync()));
        await time.UntilArmedAsync(Instances);

        // The clock starts at midnight, so this passes the occurrence at 02:00.
        time.Advance(TimeSpan.FromHours(3));

        await Eventually.BecomesTrueAsync(() => log.Count("next due at 2030-01-02 02:00:00Z") == Instances, "all instances wait for the next night");
        log.Count("Wrote the report for 2030-01-01 02:00:00Z").ShouldBe(1);
        await Task.WhenAll(instances.Select(instance => instance.StopAsync()));
    }
}
