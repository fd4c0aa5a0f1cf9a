using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

[Tier.Unit]
public sealed class UseLockingTests
{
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
            services => services.AddRedisLocksWithTestProvider());

        (await app.Http.GetStringAsync("orders/7")).ShouldBe("/orders/{id} pay HTTP: GET /orders/{id} => Describe");

        static string Describe(RouteEndpoint endpoint) =>
            $"{endpoint.RoutePattern.RawText} {endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()!.EndpointName} "
            + $"{endpoint.DisplayName} => {nameof(Describe)}";
    }

    [Fact]
    public async Task UseLocking_throws_with_instructions_if_its_services_are_missing() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartBareAsync(pipeline => pipeline.UseLocking(), _ => { })))
            .Message.ShouldContain("builder.AddRedisLocks()");
}
