namespace RedisLocking.SetUp.Tests.Applications;

[Tier.System, Extended]
public sealed class FastEndpointsAdviceTests
{
    private const int UnknownTypeEventId = 20;
    private const int RawValueEventId = 28;
    private const string Locked = """[Locked("order:{Id}")]""";
    private const string UntypedRoute = "/{Id=7}";
    private const string TypedRoute = "/{Id:int=7}";

    [Fact]
    public async Task Startup_fails_for_locks_on_an_endpoint_and_its_request_until_one_attribute_has_both()
    {
        await CreateShop("""[Locked("a")]""", """[Locked("b")]""").ShouldNotStartAsync("Specify all locks in one [Locked] attribute");

        await CreateShop("""[Locked("a", "b")]""").ShouldBeLockedAsync();
    }

    [Fact]
    public async Task Startup_fails_for_a_request_class_that_drops_the_lock_of_its_base_until_it_sets_Replaces()
    {
        await CreateShopWithBaseRequest("""[Locked("b")]""").ShouldNotStartAsync("""It would acquire "b" but not "a", because""");

        await CreateShopWithBaseRequest("""[Locked("b", Replaces = true)]""").ShouldBeLockedAsync();

        static Application CreateShopWithBaseRequest(string attribute)
        {
            var shop = CreateShop(requestAttribute: $$"""[Locked("a")] public abstract class Request; {{attribute}}""");
            return shop with { Types = shop.Types.Replace("class Order", "class Order : Request", StringComparison.Ordinal) };
        }
    }

    [Theory]
    [InlineData(UntypedRoute, UnknownTypeEventId)]
    [InlineData(TypedRoute, RawValueEventId)]
    public async Task Placeholder_is_logged_until_the_request_class_has_its_property_or_a_command_is_locked(string route, int eventId)
    {
        await CreateShop(Locked, route: route, property: "Quantity")
            .ShouldBeLockedAndLogAsync(eventId, "Add a property for the value to the request class, or lock a command that the handler sends");

        await CreateShop(Locked, route: route).ShouldBeLockedAsync();
        await CreateShopWithLockedCommand(route).ShouldBeLockedAsync();
    }

    [Theory]
    [InlineData(UntypedRoute, UnknownTypeEventId)]
    [InlineData(TypedRoute, RawValueEventId)]
    public async Task Placeholder_is_logged_without_dynamic_code_until_a_command_is_locked(string route, int eventId)
    {
        await WithoutDynamicCode(CreateShop(Locked, route: route)).ShouldBeLockedAndLogAsync(eventId, "Lock a command that the handler sends");

        await WithoutDynamicCode(CreateShopWithLockedCommand(route)).ShouldBeLockedAsync();
    }

    [Theory]
    [InlineData(TypedRoute, Locked)]
    [InlineData("/", """[Locked("order:{body:Id}")]""")]
    public async Task Startup_fails_without_dynamic_code_until_the_lock_is_moved_from_the_request_to_the_endpoint(string route, string endpointAttribute)
    {
        await WithoutDynamicCode(CreateShop(requestAttribute: Locked, route: route))
            .ShouldNotStartAsync("The properties of Order cannot be read here. Put [Locked] on the endpoint class instead");

        // The bound value is still inaccessible, which is logged as information.
        await WithoutDynamicCode(CreateShop(endpointAttribute, route: route)).ShouldBeLockedAndLogAsync(RawValueEventId, "use the raw request value");
    }

    private static Application WithoutDynamicCode(Application shop) => shop with { DisablesDynamicCode = true };

    private static Application CreateShopWithLockedCommand(string route)
    {
        var shop = CreateShop(route: route, property: "Quantity", work: """new Charge(Route<int>("Id")).ExecuteAsync(ct)""");
        return shop with
        {
            Directives = $"{shop.Directives} [assembly: ReadsLockAttributes(AttributePlaces.Messages)]",
            Services = $"{shop.Services}.AddCommandMiddleware(c => c.Register(typeof(LockMiddleware<,>)))",
            Types = $$"""
                {{shop.Types}}
                {{Locked}} public record Charge(int Id) : ICommand<string>;
                public class ChargeHandler : ICommandHandler<Charge, string>
                {
                    public async Task<string> ExecuteAsync(Charge command, CancellationToken ct) { await Work.Run(); return "charged"; }
                }
                public class LockMiddleware<TCommand, TResult>(IMessageLocks locks) : ICommandMiddleware<TCommand, TResult> where TCommand : ICommand<TResult>
                {
                    public Task<TResult> ExecuteAsync(TCommand command, CommandDelegate<TResult> next, CancellationToken ct) =>
                        locks.RunAsync(command, _ => next(), ct);
                }
                """,
        };
    }

    private static Application CreateShop(
        string endpointAttribute = "", string requestAttribute = "", string route = "/", string property = "Id", string work = "Work.Run()") =>
        new()
        {
            Directives = "using FastEndpoints;",
            Builder = """builder.AddRedisLocks(); builder.Configuration["Logging:LogLevel:*EndpointCheck"] = "Information";""",
            Content = "System.Net.Http.Json.JsonContent.Create(new { Id = 7 })",
            Provider = ".AddInMemoryLocking()",
            Services = ".AddFastEndpoints()",
            Pipeline = "app.UseFastEndpoints(c => c.Endpoints.Configurator = ep => ep.Options(b => b.WithLockAttributesOf(ep.EndpointType)));",
            Types = $$"""
                {{requestAttribute}} public class Order { public int {{property}} { get; set; } }
                {{endpointAttribute}} public class Pay : Endpoint<Order>
                {
                    public override void Configure() { Post("{{route}}"); AllowAnonymous(); }
                    public override async Task HandleAsync(Order order, CancellationToken ct) { await {{work}}; await Send.OkAsync(); }
                }
                """,
        };
}
