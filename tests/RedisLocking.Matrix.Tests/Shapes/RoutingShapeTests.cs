using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;

namespace RedisLocking.Matrix.Tests.Shapes;

[Tier.Unit]
public sealed class RoutingShapeTests
{
    [Theory]
    [InlineData("order:{id}")]
    [InlineData("order:{route:id}")]
    [InlineData("order:{body:id}")]
    public async Task Endpoint_that_Methods_excludes_needs_no_value_for_the_lock_name(string template)
    {
        await using var app = await ShapeApplication.StartAsync<OrdersController>(usesLocking: true, app =>
        {
            var group = app.MapGroup("group").RequireLock(new LockedAttribute(template) { Methods = ["put"] });
            group.MapGet("", () => "list");
            group.MapPut("{id}", (int id, Order order) => "updated");
        });
        await using var held = await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero);

        foreach (var path in (string[])["group", "orders"])
        {
            (await app.SendAsync(HttpMethod.Get, path)).ShouldBe("200 list");
            (await app.SendAsync(HttpMethod.Put, $"{path}/7", JsonContent.Create(new Order(7)))).ShouldStartWith("409");
        }

        app.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Minimal_API_in_a_nested_composite_source_locks_its_bound_value()
    {
        await using var app = await ShapeApplication.StartAsync<OrdersController>(usesLocking: true, app =>
        {
            app.MapPost("nested", [Locked("order:{body:id}")] (Order order) => order.Id);
            var sources = ((IEndpointRouteBuilder)app).DataSources;
            var composite = new CompositeEndpointDataSource([new CompositeEndpointDataSource([.. sources])]);
            sources.Clear();
            sources.Add(composite);
        });
        await using var held = await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero);

        (await app.PostAsync("nested", JsonContent.Create(new { Id = -7 }))).ShouldStartWith("409");
        (await app.PostAsync("nested", JsonContent.Create(new { Id = -8 }))).ShouldBe("200 8");
    }

    public sealed record Order(int Id)
    {
        public int Id { get; } = Math.Abs(Id);
    }

    [Route("orders"), Locked("order:{id}", Methods = ["PUT", "DELETE"])]
    public sealed class OrdersController : ControllerBase
    {
        [HttpGet]
        public IActionResult List() => Ok("list");

        [HttpPut("{id}")]
        public IActionResult Update(int id) => Ok(id);
    }
}
