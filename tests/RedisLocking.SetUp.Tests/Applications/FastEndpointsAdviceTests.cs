namespace RedisLocking.SetUp.Tests.Applications;

[Tier.System]
public sealed class FastEndpointsAdviceTests
{
    [Fact]
    public async Task Startup_fails_for_locks_on_an_endpoint_and_its_request_until_one_attribute_has_both()
    {
        await CreateShop("""[Locked("a")]""", """[Locked("b")]""").ShouldNotStartAsync("Specify all locks in one [Locked] attribute");

        await CreateShop("""[Locked("a", "b")]""", requestAttribute: "").ShouldBeLockedAsync();
    }

    private static Application CreateShop(string endpointAttribute, string requestAttribute) => new()
    {
        Directives = "using FastEndpoints;",
        Builder = "builder.AddRedisLocks();",
        Provider = ".AddInMemoryLocking()",
        Services = ".AddFastEndpoints()",
        Pipeline = "app.UseFastEndpoints(c => c.Endpoints.Configurator = ep => ep.Options(b => b.WithLockAttributesOf(ep.EndpointType)));",
        Types = $$"""
            {{requestAttribute}} public class Order { public int Id { get; set; } }
            {{endpointAttribute}} public class Pay : Endpoint<Order>
            {
                public override void Configure() { Post("/"); AllowAnonymous(); Description(b => b.ClearDefaultAccepts()); }
                public override async Task HandleAsync(Order order, CancellationToken ct) { await Work.Run(); await Send.OkAsync(); }
            }
            """,
    };
}
