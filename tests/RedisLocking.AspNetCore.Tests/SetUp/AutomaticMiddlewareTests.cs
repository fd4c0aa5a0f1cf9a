using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.SetUp;

/// <summary>Verifies that <c>AddRedisLocks</c> requires no middleware calls, and that endpoints are locked in any middleware order.</summary>
[Tier.Unit]
public sealed class AutomaticMiddlewareTests
{
    private static string HeldLockName => $"{new LockLeaseAccessor().Lease?.Name}";

    [Theory]
    [InlineData("routing")]
    [InlineData("idempotency locking routing")]
    [InlineData("routing locking")]
    [InlineData("routing idempotency")]
    [InlineData("routing idempotency locking")]
    [InlineData("routing locking idempotency")]
    public async Task Endpoint_runs_once_under_its_lock_in_any_middleware_order(string middleware)
    {
        var runs = 0;
        await using var app = await StartAsync(app =>
        {
            foreach (var name in middleware.Split(' '))
            {
                if (name is "routing")
                    app.UseRouting();
                else if (name is "locking")
                    app.UseLocking();
                else
                    app.UseIdempotency();
            }
            app.MapPost("/", [Locked("a"), Idempotent] () => $"{HeldLockName} {++runs}");
        });

        // The response is the held lock and the run number, so the second request is a replay.
        (await (await app.Http.PostAsync("", ["key"])).Content.ReadAsStringAsync()).ShouldBe("a 1");
        (await (await app.Http.PostAsync("", ["key"])).Content.ReadAsStringAsync()).ShouldBe("a 1");

        await using var other = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        (await app.Http.PostAsync("", ["other-key"])).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Lock_is_acquired_after_the_user_is_authenticated()
    {
        await using var app = await StartAsync(app =>
        {
            app.Use((context, next) =>
            {
                context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("sub", "ada")], "test"));
                return next(context);
            });
            app.MapGet("/", [Locked("user:{claim:sub}")] () => HeldLockName);
        });

        (await app.Http.GetStringAsync("")).ShouldBe("user:ada");
    }

    [Fact]
    public async Task UseLocking_puts_later_middleware_under_the_lock()
    {
        await using var app = await StartAsync(app =>
        {
            app.UseLocking().Use(async (context, next) =>
            {
                await next(context);
                await context.Response.WriteAsync($"committed under {HeldLockName}");
            });
            app.MapGet("/", [Locked("a")] () => { });
        });

        (await app.Http.GetStringAsync("")).ShouldBe("committed under a");
    }

    [Theory]
    [InlineData("short-circuit", "short")]
    [InlineData("no/such/route", "fallback")]
    [InlineData("fails", "error")]
    public async Task Short_circuit_fallback_and_error_endpoints_acquire_their_locks(string path, string name)
    {
        await using var app = await StartAsync(
            app =>
            {
                app.UseExceptionHandler("/error");
                app.MapGet("/short-circuit", [Locked("short")] () => HeldLockName).ShortCircuit();
                app.MapFallbackToController(nameof(FallbackController.Show), "Fallback");
                app.Map("/fails", [Locked("a", Methods = ["POST"])] string () => throw new FormatException());
                app.Map("/error", [Locked("error")] () => HeldLockName);
            },
            services => services.AddControllers().AddApplicationPart(typeof(FallbackController).Assembly));

        (await (await app.Http.GetAsync(path)).Content.ReadAsStringAsync()).ShouldBe(name);
    }

    [Fact]
    public async Task Request_timeout_while_waiting_for_the_lock_returns_504()
    {
        var waiting = new TaskCompletionSource<HttpContext>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await StartAsync(
            app =>
            {
                app.UseRequestTimeouts().Use((context, next) =>
                {
                    // When next returns its pending task, the request is waiting for the lock.
                    var pipeline = next(context);
                    waiting.SetResult(context);
                    return pipeline;
                });
                app.MapPost("/", [Locked("a", WaitMilliseconds = -1)] () => "").WithRequestTimeout(TimeSpan.FromHours(1));
            },
            services => services.AddRequestTimeouts());
        await using var other = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var status = app.Http.PostAsync("", []).GetStatusAsync();

        (await waiting.Task).TriggerTimeout();

        (await status).ShouldBe(504);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Startup_warns_about_an_idempotency_store_that_is_never_read(bool isRegisteredAsStore, int warnings)
    {
        using var locks = new InMemoryLockProvider();
        var customStore = new FailingResponseStore(locks.Answers, isOutage: false);
        await using var app = await StartAsync(
            app => app.MapPost("/", [Idempotent] () => ""),
            services => services.AddSingleton(customStore).AddSingleton(isRegisteredAsStore ? customStore : locks.Answers));

        const string Remedy = "AddSingleton<IAnswerStore>(provider => provider.GetRequiredService<FailingResponseStore>())";
        app.Logs.Lines.Count(line => line.Text.Contains(Remedy, StringComparison.Ordinal)).ShouldBe(warnings);
    }

    [Fact]
    public async Task Startup_fails_for_an_invalid_attribute_without_middleware_calls()
    {
        (await Should.ThrowAsync<InvalidOperationException>(() => StartAsync(app => app.MapPost("/", () => "").RequireLock("{route:id}"))))
            .Message.ShouldContain("has an invalid lock");
        (await Should.ThrowAsync<InvalidOperationException>(() => StartAsync(app => app.MapPost("/", () => "").RequireIdempotency("unknown"))))
            .Message.ShouldContain("cannot be [Idempotent]");
    }

    [Fact]
    public async Task Only_idempotent_endpoints_require_an_idempotency_store()
    {
        await using var app = await StartWithoutStoreAsync(app => app.MapGet("/", [Locked("a")] () => HeldLockName));

        (await app.Http.GetStringAsync("")).ShouldBe("a");
        (await Should.ThrowAsync<InvalidOperationException>(() => StartWithoutStoreAsync(app => app.MapPost("/", [Idempotent] () => ""))))
            .Message.ShouldContain("has no idempotency store. Register an IAnswerStore");

        // The test's provider replaces the Redis provider, so the connection string is never used.
        static Task<TestApp> StartWithoutStoreAsync(Action<WebApplication> map) => TestApp.StartBareAsync(map, services => services
            .RemoveAll<IAnswerStore>()
            .AddRedisLocksWithTestProvider()
            .Configure<RedisLockOptions>(options => options.ConnectionString = "unused"));
    }

    private static Task<TestApp> StartAsync(Action<WebApplication> pipeline, Action<IServiceCollection>? configureServices = null) =>
        TestApp.StartAsync(pipeline, services: configureServices);
}

public sealed class FallbackController(ILockLeaseAccessor held) : ControllerBase
{
    [Locked("fallback")]
    public string Show() => $"{held.Lease?.Name}";
}
