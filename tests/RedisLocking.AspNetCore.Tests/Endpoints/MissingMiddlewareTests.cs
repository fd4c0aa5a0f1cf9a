using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

/// <summary>Verifies that a locked endpoint never runs without its lock if a setup call is missing.</summary>
[Tier.Unit]
public sealed class MissingMiddlewareTests
{
    public static TheoryData<string> LockedPaths => ["minimal", "shelves/3", "hand-made"];

    [Theory]
    [MemberData(nameof(LockedPaths))]
    public async Task Request_fails_with_instructions_if_UseLocking_is_missing(string path)
    {
        await using var app = await TestApp.StartBareAsync(MapEndpoints, AddServices);

        var failure = await Should.ThrowAsync<InvalidOperationException>(() => app.Http.GetAsync(path));

        failure.Message.ShouldContain("is [Locked], but the locking middleware did not run for it");
        failure.Message.ShouldContain("Call app.UseLocking() after app.UseRouting()");
    }

    [Fact]
    public async Task Request_fails_if_UseLocking_precedes_UseRouting()
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.UseLocking();
                pipeline.UseRouting();
                MapEndpoints(pipeline);
            },
            AddServices);

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.GetAsync("minimal"))).Message.ShouldContain("after app.UseRouting()");
    }

    [Fact]
    public async Task Endpoints_without_a_lock_need_no_middleware()
    {
        await using var app = await TestApp.StartBareAsync(MapEndpoints, AddServices);

        (await app.Http.GetStringAsync("free")).ShouldBe("free");
        (await app.Http.GetStringAsync("shelves/3/free")).ShouldBe("free");
    }

    [Fact]
    public async Task Guarded_endpoint_keeps_its_route_and_names()
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.UseRouting();
                pipeline.UseLocking();
                pipeline.MapGet("/orders/{id}", (HttpContext context) => Describe((RouteEndpoint)context.GetEndpoint()!)).RequireLock("a").WithName("pay");
            },
            AddServices);

        (await app.Http.GetStringAsync("orders/7")).ShouldBe("/orders/{id} pay HTTP: GET /orders/{id} => Describe");

        static string Describe(RouteEndpoint endpoint) =>
            $"{endpoint.RoutePattern.RawText} {endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()!.EndpointName} "
            + $"{endpoint.DisplayName} => {nameof(Describe)}";
    }

    [Fact]
    public async Task UseLocking_throws_with_instructions_if_its_services_are_missing() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartBareAsync(pipeline => pipeline.UseLocking(), _ => { })))
            .Message.ShouldContain("builder.AddRedisLocks()");

    [Fact]
    public async Task UseLocking_throws_with_instructions_if_no_provider_is_registered() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartBareAsync(
            pipeline => pipeline.UseLocking(),
            services =>
            {
                services.AddLocking();
                services.Remove(services.Single(service => service.ServiceType == typeof(ILockProvider)));
            })))
            .Message.ShouldContain("AddRedisLocks");

    private static void AddServices(IServiceCollection services)
    {
        services.AddLocking();
        services.AddControllers().AddApplicationPart(typeof(ControllerTests).Assembly);
    }

    private static void MapEndpoints(WebApplication app)
    {
        app.MapGet("/minimal", [Locked("a")] () => "ran");
        app.MapGet("/free", [Locked("a"), DisableLocking] () => "free");
        app.Map("/hand-made", context => context.Response.WriteAsync("ran")).RequireLock("a");
        app.MapControllers();
    }
}
