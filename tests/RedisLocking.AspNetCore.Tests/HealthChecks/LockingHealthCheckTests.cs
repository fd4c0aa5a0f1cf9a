using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.HealthChecks;

[Tier.Unit]
public sealed class LockingHealthCheckTests : IDisposable
{
    private readonly FakeLockProvider _locks = new();
    private readonly ManualTime _time = new();

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Health_check_acquires_and_releases_a_lock_and_reports_healthy()
    {
        var entry = await CheckAsync();

        entry.Status.ShouldBe(HealthStatus.Healthy);
        entry.Data.Keys.ShouldBe(["acquireMilliseconds", "releaseMilliseconds"], ignoreOrder: true);
        _locks.Acquired.ShouldHaveSingleItem().ShouldStartWith("health-check:");
        _locks.Released.ShouldBe(1);
    }

    [Fact]
    public async Task Health_check_reports_degraded_with_the_latency_if_the_store_is_slow()
    {
        var gate = new TaskCompletionSource();
        _locks.ReleaseGate = gate.Task;
        var check = CheckAsync(checks => checks.AddLocking(degradedAbove: TimeSpan.FromMilliseconds(100)));
        await _locks.ReleaseStarted.WithTestTimeout();
        _time.Advance(TimeSpan.FromMilliseconds(150));
        gate.SetResult();

        var entry = await check;

        entry.Status.ShouldBe(HealthStatus.Degraded);
        entry.Data["acquireMilliseconds"].ShouldBe(0.0);
        entry.Data["releaseMilliseconds"].ShouldBe(150.0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Health_check_reports_unhealthy_if_the_store_is_unavailable(bool failsOnAcquire)
    {
        _locks.IsDown = failsOnAcquire;
        _locks.ReleaseFails = !failsOnAcquire;

        var entry = await CheckAsync();

        entry.Status.ShouldBe(HealthStatus.Unhealthy);
        entry.Description.ShouldBe("The lock store is unavailable or rejected the command.");
        entry.Exception.ShouldBeOfType<LockUnavailableException>();
    }

    [Fact]
    public async Task Health_check_uses_the_registered_name_failure_status_and_tags()
    {
        _locks.IsDown = true;

        var report = await GetReportAsync(checks => checks.AddLocking("locks", failureStatus: HealthStatus.Degraded, tags: ["ready"]));

        report.Entries.Keys.ShouldBe(["locks"]);
        report.Entries["locks"].Status.ShouldBe(HealthStatus.Degraded);
        report.Entries["locks"].Tags.ShouldBe(["ready"]);
    }

    [Fact]
    public void Health_check_registration_throws_for_a_zero_latency_threshold() =>
        Should.Throw<ArgumentOutOfRangeException>(() => new ServiceCollection().AddHealthChecks().AddLocking(degradedAbove: TimeSpan.Zero))
            .ParamName.ShouldBe("degradedAbove");

    [Fact]
    public async Task Concurrent_health_checks_do_not_conflict()
    {
        var entries = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => CheckAsync()));

        entries.ShouldAllBe(entry => entry.Status == HealthStatus.Healthy);
    }

    private async Task<HealthReportEntry> CheckAsync(Action<IHealthChecksBuilder>? add = null) =>
        (await GetReportAsync(add ?? (checks => checks.AddLocking()))).Entries.ShouldHaveSingleItem().Value;

    private async Task<HealthReport> GetReportAsync(Action<IHealthChecksBuilder> add)
    {
        var services = new ServiceCollection().AddLogging().AddSingleton<ILockProvider>(_locks).AddSingleton<TimeProvider>(_time);
        add(services.AddHealthChecks());
        await using var provider = services.BuildServiceProvider();
        return await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync().WithTestTimeout();
    }
}
