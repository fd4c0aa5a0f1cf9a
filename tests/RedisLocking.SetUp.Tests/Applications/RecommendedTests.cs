namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that <c>AddRedisLocks</c> is the only call that an application needs, and that it reports attributes that have no effect.</summary>
[Tier.System]
public sealed class RecommendedTests
{
    private const string Locked = """app.MapPost("/", [Locked("a")] () => Work.Run());""";
    private const string Settings = """builder.Configuration["RedisLocking:OperationDeadline"] = "00:00:20";""";
    private const string Connected = """builder.Configuration["ConnectionStrings:Redis"] = args[0];""";

    private static readonly Application Shop = new(Pipeline: Locked)
    {
        Builder = $"builder.AddRedisLocks(); {Settings} {Connected}",
        Provider = ".AddOptions()",
    };

    private static readonly Application WithRequest = Shop with
    {
        Head = "using MediatR;",
        Services = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())",
        Pipeline = """app.MapPost("/", (ISender sender) => sender.Send(new Pay(1)));""",
        Types = """
            [Locked("order:{Id}")] public record Pay(int Id) : IRequest;
            public class Handler : IRequestHandler<Pay> { public Task Handle(Pay request, CancellationToken ct) => Work.Run(); }
            """,
    };

    [Fact]
    public Task One_line_locks_an_endpoint() => Shop.ShouldBeLockedAsync();

    [Fact]
    public Task One_line_locks_a_request_and_answers_its_conflict() => WithRequest.ShouldBeLockedAsync();

    [Fact]
    public Task An_application_with_a_startup_class_has_the_same_call() =>
        (Shop with { Builder = $"builder.Host.AddRedisLocks(); {Settings} {Connected}" }).ShouldBeLockedAsync();

    [Theory]
    [InlineData("""builder.AddRedisLocks("locks"); builder.Configuration["ConnectionStrings:locks"] = args[0];""")]
    [InlineData("builder.AddRedisLocks(configure: options => options.ConnectionString = args[0]);")]
    [InlineData("builder.AddRedisLocks(); builder.Services.AddInMemoryLocking();")]
    [InlineData("""
        builder.AddRedisLocks(connectionName: null);
        builder.Services.AddSingleton<StackExchange.Redis.IConnectionMultiplexer>(_ => StackExchange.Redis.ConnectionMultiplexer.Connect(args[0]));
        """)]
    public Task The_locks_can_be_elsewhere(string setUp) => (Shop with { Builder = setUp + Settings }).ShouldBeLockedAsync();

    [Fact]
    public Task A_missing_connection_string_stops_the_start_although_another_exists() =>
        (Shop with { Builder = $"""builder.AddRedisLocks("locks"); {Connected}""" }).ShouldNotStartAsync("no ConnectionStrings:locks");

    [Fact]
    public Task A_missing_package_stops_the_start() =>
        (WithRequest with { Without = "RedisLocking.MediatR" }).ShouldNotStartAsync("Add the package RedisLocking.MediatR.");

    [Theory]
    [InlineData("""public class Orders { [Locked("order:{id}")] public Task PayAsync(int id) => Work.Run(); }""", "Orders.PayAsync is [Locked]")]
    [InlineData("""[Locked("order")] public class Orders;""", "Orders is [Locked]")]
    public async Task An_attribute_on_a_service_stops_the_start_until_its_reader_is_declared(string types, string mistake)
    {
        var shop = Shop with { Services = ".AddScoped<Orders>()", Types = types };

        await shop.ShouldNotStartAsync(mistake);
        (await (shop with { Head = "[assembly: ReadsLockAttributes(AttributePlaces.Services)]" }).RunAsync()).ShouldBe(ApplicationRuns.RanOnce);
    }

    [Fact]
    public async Task A_method_of_a_service_may_be_the_handler_of_an_endpoint() => (await (Shop with
    {
        Services = ".AddSingleton<Orders>()",
        Pipeline = """app.MapPost("/", app.Services.GetRequiredService<Orders>().PayAsync);""",
        Types = """public class Orders { [Locked("a")] public Task PayAsync() => Work.Run(); }""",
    }).RunAsync()).ShouldBe(ApplicationRuns.RanOnce);

    [Fact]
    public async Task A_service_method_with_the_template_of_an_endpoint_is_logged_and_the_application_starts()
    {
        var shop = Shop with
        {
            Services = ".AddScoped<Orders>()",
            Pipeline = """app.MapPost("/", [Locked("a")] (Orders orders) => orders.PayAsync());""",
            Types = """public class Orders { [Locked("a")] public Task PayAsync() => Work.Run(); }""",
        };

        var output = await shop.RunAsync();

        output.ShouldContain("Orders.PayAsync is [Locked], but the attribute has no effect on a service.");
        output.ShouldEndWith(ApplicationRuns.RanOnce);
    }

    [Theory]
    [InlineData("{body:emial}", "{body:emial} does not match any input")]
    [InlineData("{email}", "is written {body:email}")]
    [InlineData("{form:email}", "{form:email} does not match any input")]
    [InlineData("{value:basket}", """options.AddValue("basket", context => …)""")]
    public Task A_placeholder_that_never_has_a_value_stops_the_start(string placeholder, string mistake) => (Shop with
    {
        Pipeline = $$"""app.MapPost("/", [Locked("a:{{placeholder}}")] (User user) => Work.Run());""",
        Types = "public record User(string Email);",
    }).ShouldNotStartAsync(mistake);

    [Theory]
    [InlineData("a:{slgu}", "no start: ")]
    [InlineData("a:{slug}", ApplicationRuns.RanOnce)]
    public async Task Under_UseMvc_a_placeholder_is_compared_with_the_route_of_the_attribute(string template, string result) => (await (Shop with
    {
        Head = "using Microsoft.AspNetCore.Mvc;",
        Services = ".AddControllers(options => options.EnableEndpointRouting = false)",
        Pipeline = "app.UseMvc();",
        Types = $$"""public class Orders : ControllerBase { [HttpPost("{slug=one}"), Locked("{{template}}")] public Task Pay() => Work.Run(); }""",
    }).RunAsync()).Split('\n')[^1].ShouldStartWith(result);

    [Fact]
    public Task A_handler_without_parameters_is_checked_too() =>
        (Shop with { Pipeline = """app.MapPost("/", [Locked("a:{id}")] () => Work.Run());""" }).ShouldNotStartAsync("{id} does not match any input");

    [Fact]
    public async Task A_value_that_the_handler_reads_itself_needs_a_choice()
    {
        const string Endpoint = """app.MapPost("/", [Locked("a", "b:{form:x}")] (HttpRequest request) => Work.Run());""";
        var chosen = Endpoint.Replace("\")]", "\", WhenValueIsMissing = WhenValueIsMissing.Proceed)]", StringComparison.Ordinal);

        await (Shop with { Pipeline = Endpoint }).ShouldNotStartAsync("set WhenValueIsMissing");
        (await (Shop with { Pipeline = chosen }).RunAsync()).ShouldEndWith(ApplicationRuns.RanOnce);
    }

    [Fact]
    public Task A_request_that_names_an_unknown_function_stops_the_start() =>
        (WithRequest with { Types = WithRequest.Types.Replace("{Id}", "{value:basket}", StringComparison.Ordinal) }).ShouldNotStartAsync("has no function");

    [Fact]
    public Task A_wrapper_without_a_request_inside_stops_the_start() =>
        (WithRequest with { Types = WithRequest.Types.Replace("\"order:{Id}\"", "Inner = \"Id\"", StringComparison.Ordinal) })
            .ShouldNotStartAsync("names a collection or a single value");

    [Fact]
    public async Task Without_any_call_the_compiler_warns() => (await (Shop with { Builder = "" }).WarningsAsync()).ShouldBe(["RL0010"]);

    [Theory]
    [InlineData("using FastEndpoints;", "AddIdempotency()", "first: 200, duplicate: 200, runs: 2")]
    [InlineData("using FastEndpoints;", "AddIdempotency(config => config.InMemoryCacheSize = 1_000_000)", "first: 200, duplicate: 200, runs: 2")]
    [InlineData("", "AddIdempotency()", "first: 204, duplicate: 204, runs: 2")]
    [InlineData("", "AddIdempotency(null)", "first: 204, duplicate: 204, runs: 2")]
    [InlineData("using FastEndpoints;", "AddIdempotency(configure: options => options.Application = \"shop\")", "first: 204, duplicate: 204, runs: 2")]
    public async Task AddIdempotency_stays_the_method_that_it_was(string head, string call, string result) => (await new Application(
        $".{call}",
        """
        var isOurs = builder.Services.Any(service => service.ServiceType.Name == "IdempotentEndpoints");
        app.MapPost("/", async () => { await Work.Run(); return isOurs ? Results.NoContent() : Results.Ok(); });
        """)
    { Head = head }.RunAsync()).ShouldBe(result);
}
