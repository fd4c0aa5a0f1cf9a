using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests when a handler is canceled after the lock of its key is lost, which depends on the cause that the Redis provider reports.</summary>
[Tier.Redis]
public sealed class LostKeyTests(RedisServerFixture redis)
{
    // A deleted lock is detected at the next renewal, after a third of the TTL.
    private static readonly TimeSpan ShortTtl = TimeSpan.FromSeconds(3);

    private readonly string _prefix = $"t{Guid.NewGuid():N}";
    private readonly TaskCompletionSource<ILockLease> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _resume = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _charges;
    private int _saves;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handler_completes_and_is_replayed_if_Redis_loses_the_lock_and_no_duplicate_runs(bool losesRecord)
    {
        await using var app = await StartAsync(options => options.Ttl = ShortTtl);
        var first = PayAsync(app);
        var lease = await _started.Task.WithTestTimeout();

        if (losesRecord)
            await redis.Server.CliAsync("DEL", $"{_prefix}:{{{lease.Name}}}:answer");
        await DeleteLockAsync(lease);
        _resume.SetResult();

        (await first.ReadTextAsync()).ShouldBe("Payment 1");
        (await PayAsync(app).ReadTextAsync()).ShouldBe("Payment 1");
        _charges.ShouldBe(1);
    }

    [Fact]
    public async Task Handler_is_canceled_when_a_duplicate_takes_over_its_lost_key()
    {
        await using var app = await StartAsync(options => options.Ttl = ShortTtl);
        var first = PayAsync(app);
        await DeleteLockAsync(await _started.Task.WithTestTimeout());

        (await PayAsync(app).ReadTextAsync()).ShouldBe("Payment 1");

        (await first.GetStatusAsync()).ShouldBe(503);
        _saves.ShouldBe(1);
    }

    [Fact]
    public async Task Forced_release_cancels_the_handler_without_a_duplicate()
    {
        await using var app = await StartAsync();
        var first = PayAsync(app);
        var lease = await _started.Task.WithTestTimeout();

        await app.Services.GetRequiredService<ILockAdministration>().ForceReleaseAsync(lease.Name);

        (await first.GetStatusAsync()).ShouldBe(503);
        _saves.ShouldBe(0);
    }

    [Fact]
    public async Task MaxHold_cancels_the_handler_without_a_duplicate()
    {
        await using var app = await StartAsync(options => options.MaxHold = TimeSpan.FromSeconds(1));

        (await PayAsync(app).GetStatusAsync()).ShouldBe(503);

        _saves.ShouldBe(0);
    }

    [Fact]
    public async Task MaxHold_cancels_a_handler_that_continues_after_Redis_has_lost_the_lock()
    {
        await using var app = await StartAsync(options =>
        {
            options.Ttl = ShortTtl;
            options.MaxHold = ShortTtl + TimeSpan.FromSeconds(1);
        });
        var first = PayAsync(app);

        await DeleteLockAsync(await _started.Task.WithTestTimeout());

        (await first.GetStatusAsync()).ShouldBe(503);
        _saves.ShouldBe(0);
    }

    [Fact]
    public async Task Handler_does_not_start_after_Redis_has_lost_the_lock()
    {
        var requests = 0;
        _resume.SetResult();
        await using var app = await StartAsync(options => options.Ttl = ShortTtl, app => app.UseIdempotency().Use(async (context, next) =>
        {
            requests++;
            if (requests == 1)
            {
                await DeleteLockAsync(PendingResponse.Find(context)!.Lease);
                await context.RequestAborted.WaitForCancellationAsync();
            }

            await next(context);
        }));

        (await PayAsync(app).GetStatusAsync()).ShouldBe(503);
        _charges.ShouldBe(0);

        (await PayAsync(app).ReadTextAsync()).ShouldBe("Payment 1");
    }

    private static Task<HttpResponseMessage> PayAsync(TestApp app) => app.Http.PostAsync("pay", ["a"]).WithTestTimeout();

    private async Task DeleteLockAsync(ILockLease lease)
    {
        await redis.Server.CliAsync("DEL", $"{_prefix}:{{{lease.Name}}}");
        await lease.Lost.WaitForCancellationAsync().WithTestTimeout();
    }

    // The first run waits between its charge and its save.
    private async Task<string> ChargeAndSaveAsync(HttpContext context)
    {
        var charge = Interlocked.Increment(ref _charges);
        if (charge == 1)
        {
            _started.SetResult(PendingResponse.Find(context)!.Lease);
            await _resume.Task.WaitAsync(context.RequestAborted);
        }

        context.RequestAborted.ThrowIfCancellationRequested();
        return $"Payment {Interlocked.Increment(ref _saves)}";
    }

    private async Task<TestApp> StartAsync(Action<RedisLockOptions>? configure = null, Action<WebApplication>? middleware = null)
    {
        var started = await TestApp.StartBareAsync(
            app =>
            {
                middleware?.Invoke(app);
                app.MapPost("/pay", (Delegate)ChargeAndSaveAsync).RequireIdempotency();
            },
            services => services.RemoveAll<IAnswerStore>().AddRedisLocks(configure: options =>
            {
                options.ConnectionString = redis.Server.ConnectionString;
                options.KeyPrefix = _prefix;
                options.OperationDeadline = TestTimeouts.ServerCall;
                configure?.Invoke(options);
            }));

        // Host startup waits only briefly for the Redis connection, so wait for it here.
        await started.Services.GetRequiredService<IAnswerStore>().FindAsync("none");
        return started;
    }
}
