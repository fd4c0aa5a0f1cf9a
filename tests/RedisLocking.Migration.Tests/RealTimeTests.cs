using System.Diagnostics;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Testing;
using RedisLocking.TestSupport;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests which clock the adapters use if the application registers a fake <see cref="TimeProvider"/>.</summary>
[Tier.Redis]
public sealed class RealTimeTests(RedisServerFixture redis)
{
    private static readonly TimeSpan Expiry = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(500);

    private readonly ManualTime _time = new();
    private readonly string _name = Guid.NewGuid().ToString("N");

    [Fact]
    public async Task DistributedLock_adapter_on_Redis_ignores_the_registered_clock()
    {
        await using var services = CreateServices().AddDistributedLockProviders().BuildServiceProvider();
        var provider = services.GetRequiredService<IDistributedLockProvider>();
        await using var holder = await provider.AcquireLockAsync(_name);

        (await provider.TryAcquireLockAsync(_name, Wait).WithTestTimeout()).ShouldBeNull();
        _time.Advance(TimeSpan.FromHours(1));

        holder.HandleLostToken.IsCancellationRequested.ShouldBeFalse();
        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    [Tier.System]
    public async Task RedLock_adapter_on_Redis_waits_for_the_wait_time_plus_the_default_wait_in_real_time()
    {
        await using var services = CreateServices().AddRedLockFactory().BuildServiceProvider();
        var factory = services.GetRequiredService<IDistributedLockFactory>();
        await using var holder = await factory.CreateLockAsync(_name, Expiry);
        var stopwatch = Stopwatch.StartNew();

        var failed = await factory.CreateLockAsync(_name, Expiry, Wait, Wait).WithTestTimeout();

        failed.Status.ShouldBe(RedLockStatus.Conflicted);

        // The default wait is 400 ms. The bound leaves a margin of 50 ms.
        stopwatch.Elapsed.ShouldBeGreaterThan(Wait + TimeSpan.FromMilliseconds(350));
    }

    [Fact]
    public async Task TogetherWith_on_Redis_ignores_the_registered_clock()
    {
        await using var connection = await ConnectionMultiplexer.ConnectAsync(redis.Server.ConnectionString);
        await using var services = CreateServices().TogetherWith(_ => RedLockFactory.Create([new RedLockMultiplexer(connection)])).BuildServiceProvider();
        await using var lease = await services.GetRequiredService<ILockProvider>().Mutex(_name).AcquireAsync(TimeSpan.Zero);

        _time.Advance(TimeSpan.FromHours(1));

        lease.Lost.IsCancellationRequested.ShouldBeFalse();
    }

    [Fact]
    public async Task Redis_provider_without_an_adapter_uses_the_registered_clock()
    {
        await using var services = CreateServices().BuildServiceProvider();
        await using var lease = await services.GetRequiredService<ILockProvider>().Mutex(_name).AcquireAsync(TimeSpan.Zero);

        _time.Advance(TimeSpan.FromHours(1));

        lease.Lost.IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Adapter_on_test_locks_uses_the_registered_clock()
    {
        await using var services = new ServiceCollection().AddSingleton<TimeProvider>(_time).AddTestLocking().AddRedLockFactory().BuildServiceProvider();
        using var otherHolder = services.GetRequiredService<TestLocks>().Hold(_name);
        var waiter = services.GetRequiredService<IDistributedLockFactory>().CreateLockAsync(_name, Expiry, TimeSpan.FromHours(1), Wait);
        await _time.UntilArmedAsync();

        _time.Advance(TimeSpan.FromHours(1));

        (await waiter.WithTestTimeout()).Status.ShouldBe(RedLockStatus.Conflicted);
    }

    private IServiceCollection CreateServices() => new ServiceCollection()
        .AddSingleton<TimeProvider>(_time)
        .AddRedisLocks(configure: options =>
        {
            options.ConnectionString = redis.Server.ConnectionString;
            options.OperationDeadline = TestTimeouts.ServerCall;
        });
}
