namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that <c>AddRedisLocks</c> is the only call that an application needs, and that it reports attributes that have no effect.</summary>
[Tier.System]
public sealed class AddRedisLocksSetupTests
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
        Directives = "using MediatR;",
        Services = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())",
        Pipeline = """app.MapPost("/", (ISender sender) => sender.Send(new Pay(1)));""",
        Types = """
            [Locked("order:{Id}")] public record Pay(int Id) : IRequest;
            public class Handler : IRequestHandler<Pay> { public Task Handle(Pay request, CancellationToken ct) => Work.Run(); }
            """,
    };

    [Fact]
    public Task AddRedisLocks_alone_locks_an_endpoint() => Shop.ShouldBeLockedAsync();

    [Fact]
    public Task AddRedisLocks_alone_locks_a_MediatR_request_and_returns_409_for_a_conflict() => WithRequest.ShouldBeLockedAsync();

    [Fact]
    public Task AddRedisLocks_works_on_IHostBuilder() =>
        (Shop with { Builder = $"builder.Host.AddRedisLocks(); {Settings} {Connected}" }).ShouldBeLockedAsync();

    [Theory]
    [InlineData("""builder.AddRedisLocks("locks"); builder.Configuration["ConnectionStrings:locks"] = args[0];""")]
    [InlineData("builder.AddRedisLocks(configure: options => options.ConnectionString = args[0]);")]
    [InlineData("builder.AddRedisLocks(); builder.Services.AddInMemoryLocking();")]
    public Task AddRedisLocks_supports_other_connections_and_providers(string setUp) => (Shop with { Builder = setUp + Settings }).ShouldBeLockedAsync();

    [Fact]
    public Task AddRedisLocks_uses_the_registered_client_and_warns_about_failovers()
    {
        const string SetUp = """
            builder.AddRedisLocks(connectionName: null);
            builder.Services.AddSingleton<StackExchange.Redis.IConnectionMultiplexer>(_ => StackExchange.Redis.ConnectionMultiplexer.Connect(args[0]));
            """;
        return (Shop with { Builder = SetUp + Settings }).ShouldBeLockedAndLogAsync(eventId: 64, "after a failover");
    }

    [Fact]
    public Task AddRedisLocks_works_on_IServiceCollection() =>
        (WithRequest with { Builder = $"builder.Services.AddRedisLocks(); {Settings} {Connected}" }).ShouldBeLockedAsync();

    [Fact]
    public Task Startup_fails_if_the_named_connection_string_is_missing() =>
        (Shop with { Builder = $"""builder.AddRedisLocks("locks"); {Connected}""" }).ShouldNotStartAsync("ConnectionStrings:locks is missing");

    [Fact]
    public Task Startup_fails_if_an_adapter_package_is_missing() =>
        (WithRequest with { OmittedPackage = "RedisLocking.MediatR" }).ShouldNotStartAsync("Add the package RedisLocking.MediatR.");

    [Theory]
    [InlineData("""public class Orders { [Locked("order:{id}")] public Task PayAsync(int id) => Work.Run(); }""", "Orders.PayAsync is [Locked]")]
    [InlineData("""[Locked("order")] public class Orders;""", "Orders is [Locked]")]
    public async Task Startup_fails_for_an_attribute_on_a_service_unless_a_reader_is_declared(string types, string expectedError)
    {
        var shop = Shop with { Services = ".AddScoped<Orders>()", Types = types };

        await shop.ShouldNotStartAsync(expectedError);

        var shopWithReader = shop with { Directives = "[assembly: ReadsLockAttributes(AttributePlaces.Services)]" };
        (await shopWithReader.RunAsync()).ShouldBe(ApplicationRuns.RanOnce);
    }

    [Fact]
    public async Task Locked_service_method_can_be_an_endpoint_handler()
    {
        var shop = Shop with
        {
            Services = ".AddSingleton<Orders>()",
            Pipeline = """app.MapPost("/", app.Services.GetRequiredService<Orders>().PayAsync);""",
            Types = """public class Orders { [Locked("a")] public Task PayAsync() => Work.Run(); }""",
        };

        (await shop.RunAsync()).ShouldBe(ApplicationRuns.RanOnce);
    }

    [Fact]
    public async Task A_service_method_with_the_template_of_an_endpoint_is_logged_until_its_lock_is_moved()
    {
        const string Message = "Orders.PayAsync is [Locked], but the attribute has no effect on a service. "
            + "Move it to the endpoint or the request, or acquire the lock with ILockProvider.";
        const string UnlockedService = "public class Orders { public Task PayAsync() => Work.Run(); }";
        var shop = Shop with
        {
            Services = ".AddScoped<Orders>()",
            Pipeline = """app.MapPost("/", [Locked("a")] (Orders orders) => orders.PayAsync());""",
            Types = """public class Orders { [Locked("a")] public Task PayAsync() => Work.Run(); }""",
        };

        await shop.ShouldBeLockedAndLogAsync(eventId: 27, Message);

        var lockedByEndpoint = shop with { Types = UnlockedService };
        await lockedByEndpoint.ShouldBeLockedAsync();

        var lockedByRequest = WithRequest with
        {
            Services = shop.Services + WithRequest.Services,
            Types = $$"""
                {{UnlockedService}}
                [Locked("a")] public record Pay(int Id) : IRequest;
                public class Handler(Orders orders) : IRequestHandler<Pay> { public Task Handle(Pay request, CancellationToken ct) => orders.PayAsync(); }
                """,
        };
        await lockedByRequest.ShouldBeLockedAsync();

        // The endpoint must not keep its attribute, because the lock isn't reentrant.
        var lockedByProvider = shop with
        {
            Pipeline = """app.MapPost("/", (Orders orders) => orders.PayAsync());""",
            Types = """
                public class Orders(ILockProvider locks)
                {
                    public async Task PayAsync() { await using var lease = await locks.Mutex("a").AcquireAsync(TimeSpan.Zero); await Work.Run(); }
                }
                """,
        };
        await lockedByProvider.ShouldBeLockedAsync();
    }

    [Theory]
    [InlineData("{body:emial}", "{body:emial} does not match any input")]
    [InlineData("{email}", "Write {body:email}")]
    [InlineData("{form:email}", "{form:email} does not match any input")]
    [InlineData("{value:basket}", """options.AddValue("basket", context => …)""")]
    public Task Startup_fails_if_a_placeholder_can_never_have_a_value(string placeholder, string expectedError) => (Shop with
    {
        Pipeline = $$"""app.MapPost("/", [Locked("a:{{placeholder}}")] (User user) => Work.Run());""",
        Types = "public record User(string Email);",
    }).ShouldNotStartAsync(expectedError);

    [Theory]
    [InlineData("a:{slgu}", "no start: ")]
    [InlineData("a:{slug}", ApplicationRuns.RanOnce)]
    public async Task UseMvc_placeholder_is_validated_against_the_attribute_route(string template, string result)
    {
        var shop = Shop with
        {
            Directives = "using Microsoft.AspNetCore.Mvc;",
            Services = ".AddControllers(options => options.EnableEndpointRouting = false)",
            Pipeline = "app.UseMvc();",
            Types = $$"""public class Orders : ControllerBase { [HttpPost("{slug=one}"), Locked("{{template}}")] public Task Pay() => Work.Run(); }""",
        };

        var output = await shop.RunAsync();

        var lastLine = output.Split('\n')[^1];
        lastLine.ShouldStartWith(result);
    }

    [Fact]
    public Task Startup_fails_for_an_unmatched_placeholder_on_a_parameterless_handler() =>
        (Shop with { Pipeline = """app.MapPost("/", [Locked("a:{id}")] () => Work.Run());""" }).ShouldNotStartAsync("{id} does not match any input");

    [Fact]
    public async Task Value_that_the_handler_reads_from_the_request_requires_WhenValueIsMissing()
    {
        const string Endpoint = """app.MapPost("/", [Locked("a", "b:{form:x}")] (HttpRequest request) => Work.Run());""";
        var endpointWithProceed = Endpoint.Replace("\")]", "\", WhenValueIsMissing = WhenValueIsMissing.Proceed)]", StringComparison.Ordinal);

        await (Shop with { Pipeline = Endpoint }).ShouldNotStartAsync("set WhenValueIsMissing");
        (await (Shop with { Pipeline = endpointWithProceed }).RunAsync()).ShouldEndWith(ApplicationRuns.RanOnce);
    }

    [Fact]
    public async Task Startup_fails_until_the_value_function_of_a_request_is_registered()
    {
        const string AddValue = """.Configure<LockingOptions>(options => options.AddValue("basket", context => "1"))""";
        var shop = WithRequest with { Types = WithRequest.Types.Replace("{Id}", "{value:basket}", StringComparison.Ordinal) };

        await shop.ShouldNotStartAsync("has no function");
        await (shop with { Services = shop.Services + AddValue }).ShouldBeLockedAsync();
    }

    [Fact]
    public Task Startup_fails_when_Inner_does_not_refer_to_a_request() =>
        (WithRequest with { Types = WithRequest.Types.Replace("\"order:{Id}\"", "Inner = \"Id\"", StringComparison.Ordinal) })
            .ShouldNotStartAsync("sets Inner to a collection or a scalar value");

    [Fact]
    public async Task Analyzer_warns_if_no_setup_method_is_called() => (await (Shop with { Builder = "" }).GetWarningsAsync()).ShouldBe(["RL0010"]);
}
