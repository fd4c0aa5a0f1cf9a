using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

/// <summary>Tests endpoints that use read locks, write locks, and semaphores.</summary>
[Tier.Unit]
public sealed class LockModeTests
{
    [Fact]
    public async Task Read_endpoints_run_concurrently_and_a_write_endpoint_runs_alone()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.MapGet("/catalog", [Locked("catalog", Mode = LockMode.Read)] () => "");
            app.MapPut("/catalog", [Locked("catalog", Mode = LockMode.Write)] () => "");
        });

        await using (await app.Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero))
        {
            (await app.Http.GetAsync("catalog")).StatusCode.ShouldBe(HttpStatusCode.OK);
            (await app.Http.PutAsync("catalog", content: null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        }

        await using (await app.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero))
            (await app.Http.GetAsync("catalog")).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await app.Http.PutAsync("catalog", content: null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Semaphore_endpoint_returns_409_when_all_permits_are_held()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/mails", [Locked("smtp", Permits = 2)] () => ""));
        var first = await app.Locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero);
        (await app.Http.PostAsync("mails", content: null)).StatusCode.ShouldBe(HttpStatusCode.OK);

        await using var second = await app.Locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero);
        (await app.Http.PostAsync("mails", content: null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);

        await first.DisposeAsync();
        (await app.Http.PostAsync("mails", content: null)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Attribute_mode_overrides_the_policy_mode()
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.MapGet("/named", [Locked("catalog", Policy = "reads")] () => "");
                app.MapGet("/override", [Locked("catalog", Policy = "reads", Mode = LockMode.Write)] () => "");
                app.MapGet("/own", () => "").RequireLock("catalog", new LockPolicy { Mode = LockMode.Read });
            },
            services: services => services.Configure<LockPolicies>(policies => policies.Add("reads", new LockPolicy { Mode = LockMode.Read })));
        await using var reader = await app.Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);

        (await app.Http.GetAsync("named")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await app.Http.GetAsync("own")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await app.Http.GetAsync("override")).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Endpoint_returns_503_if_its_name_is_held_as_another_lock_type()
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", [Locked("catalog", Mode = LockMode.Read)] () => ""));
        await using var held = await app.Locks.Mutex("catalog").AcquireAsync(TimeSpan.Zero);

        (await app.Http.GetAsync("")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
    }
}
