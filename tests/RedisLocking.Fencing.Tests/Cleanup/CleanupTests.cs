using System.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Fencing.Tests.Sql;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Cleanup;

/// <summary>Tests the hosted service that removes old fence rows and stored responses.</summary>
[Tier.Unit]
public sealed class CleanupTests
{
    [Fact]
    public async Task Cleanup_removes_old_rows_from_the_registered_tables_at_startup()
    {
        var driver = new SqliteDriver();
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.ExecuteAsync($"INSERT INTO lock_fence VALUES ('old', 1, 'x', {driver.DaysAgo(8)}), ('young', 1, 'x', {driver.DaysAgo(6)})");

        // A negative retention time creates a record that has already expired.
        await database.ResponseStore.BeginAsync("ended", new(1), new byte[1], -TimeSpan.FromDays(1));
        using var host = BuildHost(services => services
            .AddSingleton(database.Source).AddSingleton(database.Fence).AddSingleton<IAnswerStore>(database.ResponseStore)
            .AddSqlCleanup(cleanup => cleanup.KeepFencesFor = TimeSpan.FromDays(7)));

        await host.StartAsync();

        await Eventually.BecomesTrueAsync(async () => await database.CountAsync("idempotent_answers") == 0, "the response is removed");
        (await database.ReadFencesAsync()).ShouldBe(["young 1 x"]);
        await host.StopAsync();
    }

    [Fact]
    public async Task Failed_cleanup_step_is_logged_and_stops_neither_the_next_step_nor_the_next_run()
    {
        var time = new ManualTime();
        using var log = new RecordedLog(LogLevel.Warning);
        using var stepRuns = new SemaphoreSlim(0);
        using var host = BuildHost(services => services
            .AddSingleton<TimeProvider>(time).AddSingleton<ILoggerFactory>(log)
            .AddFencingCleanup((_, _, _) => throw new TaskCanceledException("timed out"))
            .AddFencingCleanup((_, _, _) => Task.FromResult<long>(stepRuns.Release())));

        await host.StartAsync();

        // The cleanup runs once at startup, and again after its interval.
        await stepRuns.WaitAsync().WithTestTimeout();
        time.Advance(TimeSpan.FromHours(1));
        await stepRuns.WaitAsync().WithTestTimeout();

        await host.StopAsync();
        log.Count("timed out").ShouldBe(2);
    }

    [Fact]
    public async Task Cleanup_step_does_not_enlist_in_a_scope_in_which_the_host_was_started()
    {
        var isInScope = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var host = BuildHost(services => services.AddFencingCleanup((_, _, _) =>
        {
            isInScope.SetResult(Transaction.Current is not null);
            return Task.FromResult(0L);
        }));
        using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);

        await host.StartAsync();

        (await isInScope.Task.WithTestTimeout()).ShouldBeFalse();
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Startup_fails_if_AddSqlCleanup_has_no_tables_or_no_data_source(bool hasFence)
    {
        using var host = BuildHost(services => (hasFence ? services.AddSingleton(new SqlFence()) : services).AddSqlCleanup());

        (await Should.ThrowAsync<OptionsValidationException>(() => host.StartAsync())).Message.ShouldContain("DbDataSource");

        // Each registration that the message recommends lets the application start.
        await using var database = await TestDatabase.CreateAsync(new SqliteDriver());
        using var corrected = BuildHost(services =>
            (hasFence ? services.AddSingleton(database.Fence).AddSingleton(database.Source) : services.AddSingleton(database.ResponseStore)).AddSqlCleanup());
        await Should.NotThrowAsync(() => corrected.StartAsync());
        await corrected.StopAsync();
    }

    [Fact]
    public async Task Startup_fails_if_a_cleanup_option_is_out_of_range()
    {
        // The minimum for KeepFencesFor is two days.
        using var host = BuildHost(
            services => services.AddFencingCleanup((_, _, _) => Task.FromResult(0L), cleanup => cleanup.KeepFencesFor = TimeSpan.FromHours(47)));

        (await Should.ThrowAsync<ArgumentOutOfRangeException>(() => host.StartAsync())).ParamName.ShouldBe("KeepFencesFor");
    }

    private static IHost BuildHost(Action<IServiceCollection> register) => new HostBuilder().ConfigureServices(register).Build();
}
