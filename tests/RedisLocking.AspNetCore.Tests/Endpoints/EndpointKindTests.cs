using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

/// <summary>Tests locks with streaming, output caching, endpoint filters, fallbacks, health checks, and hosted services.</summary>
[Tier.Unit]
public sealed class EndpointKindTests
{
    [Fact]
    public async Task Server_sent_events_are_streamed_and_hold_the_lock_until_the_client_disconnects()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapGet("/news", (CancellationToken ct) => TypedResults.ServerSentEvents(CountAsync(ct))).RequireLock("news"), onKestrel: true);

        using (var stream = new StreamReader(await app.Http.GetStreamAsync("news")))
        {
            (await stream.ReadLineAsync().WithTestTimeout()).ShouldBe("data: 1");
            using var rejected = await app.Http.GetAsync("news");
            rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        }

        await Eventually.BecomesTrueAsync(async () => !await app.Locks.IsHeldAsync("news"), "the lock is free again");
    }

    [Fact]
    public async Task Cached_response_needs_no_lock_and_a_rejection_is_not_cached()
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseOutputCache();
                app.UseLocking();
                app.MapGet("/report", () => "computed").CacheOutput().RequireLock("report");
            },
            services => services.AddRedisLocksWithTestProvider().AddOutputCache(),
            onKestrel: true);
        var held = await app.Locks.Mutex("report").AcquireAsync(TimeSpan.Zero);

        using var rejected = await app.Http.GetAsync("report");
        rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);

        await held.DisposeAsync();
        (await app.Http.GetStringAsync("report")).ShouldBe("computed");

        // The response is now cached, so it's served although the lock is held.
        await using var heldAgain = await app.Locks.Mutex("report").AcquireAsync(TimeSpan.Zero);
        (await app.Http.GetStringAsync("report")).ShouldBe("computed");
    }

    [Fact]
    public async Task Endpoint_filters_run_under_the_lock()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", () => "handler")
            .AddEndpointFilter(async (context, next) => $"{context.HttpContext.Features.Get<ILockLeaseFeature>()!.Lease!.Name} {await next(context)}")
            .RequireLock("a"));

        using var response = await app.Http.PostAsync("", content: null);

        (await response.Content.ReadAsStringAsync()).ShouldContain("a handler");
    }

    [Fact]
    public async Task Lock_on_a_fallback_does_not_apply_to_other_endpoints()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.MapGet("/known", () => "known");
            app.MapFallback("/{**path}", (ILockLease lease) => lease.Name.Value).RequireLock("page:{path}");
        });

        (await app.Http.GetStringAsync("known")).ShouldBe("known");
        (await app.Http.GetStringAsync("some/page")).ShouldBe("page:some%2Fpage");
        app.Locks.Acquired.ShouldBe(["page:some%2Fpage"]);
    }

    [Fact]
    public async Task Health_check_in_a_locked_group_responds_only_if_locking_is_disabled()
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                var lockedGroup = app.MapGroup("").RequireLock("all");
                lockedGroup.MapHealthChecks("/healthz").DisableLocking();
                lockedGroup.MapHealthChecks("/locked");
            },
            services: services => services.AddHealthChecks());
        await using var held = await app.Locks.Mutex("all").AcquireAsync(TimeSpan.Zero);

        (await app.Http.GetStringAsync("healthz")).ShouldBe("Healthy");
        using var rejected = await app.Http.GetAsync("locked");
        rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Endpoint_returns_409_while_a_hosted_service_holds_its_lock()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/import", () => "").RequireLock("import"),
            services: services => services.AddSingleton<Importer>().AddHostedService(provider => provider.GetRequiredService<Importer>()));
        var importer = app.Services.GetRequiredService<Importer>();
        await importer.Acquired.WithTestTimeout();

        using var rejected = await app.Http.PostAsync("import", content: null);
        importer.Complete();
        await importer.ExecuteTask!.WithTestTimeout();
        using var served = await app.Http.PostAsync("import", content: null);

        rejected.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        served.StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    private static async IAsyncEnumerable<int> CountAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return 1;
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private sealed class Importer(ILockProvider locks) : BackgroundService
    {
        private readonly TaskCompletionSource _acquired = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Acquired => _acquired.Task;

        public void Complete() => _completion.SetResult();

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await using var lease = await locks.Mutex("import").AcquireAsync(TimeSpan.Zero, stoppingToken);
            _acquired.SetResult();
            await _completion.Task.WaitAsync(stoppingToken);
        }
    }
}
