namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that an endpoint's attribute is either enforced, or reported with the call to add.</summary>
[Tier.System]
public sealed class EndpointTests
{
    private const string Remedy = "Call builder.AddRedisLocks(). With another provider registration, call builder.Services.AddEndpointLocking().";

    private const string Locked = """app.MapPost("/", [Locked("a")] () => Work.Run());""";
    private const string Idempotent = """app.MapPost("/", [Idempotent] () => Work.Run());""";
    private const string RequireLock = """app.MapPost("/", Work.Run).RequireLock("a");""";
    private const string RequireIdempotency = """app.MapPost("/", Work.Run).RequireIdempotency();""";

    private const string OwnMiddleware = """
        app.Use(async (context, next) =>
        {
            var name = context.GetEndpoint().Metadata.GetMetadata<LockedAttribute>().Templates[0];
            await using var lease = await app.Services.GetRequiredService<ILockProvider>().Mutex(name).TryAcquireAsync();
            if (lease is null) context.Response.StatusCode = 409; else await next(context);
        });
        """;

    public static TheoryData<string> Endpoints => [Locked, Idempotent, RequireLock, RequireIdempotency];

    [Theory]
    [MemberData(nameof(Endpoints))]
    public async Task With_only_the_provider_the_compiler_warns_and_the_start_fails(string endpoint)
    {
        var application = new Application(Pipeline: endpoint);

        await application.ShouldNotStartAsync(Remedy);
        (await application.WarningsAsync()).ShouldBe(["RL0010"]);
    }

    [Theory]
    [MemberData(nameof(Endpoints))]
    public Task The_line_of_the_remedy_is_enough(string endpoint) => new Application(".AddEndpointLocking()", endpoint).ShouldBeLockedAsync();

    [Fact]
    public Task Idempotent_in_an_application_that_has_only_locks_stops_the_start() =>
        new Application(".AddLocking()", $"app.UseLocking(); {Idempotent}").ShouldNotStartAsync(Remedy);

    [Fact]
    public Task Without_the_package_the_start_fails_and_names_it() =>
        new Application(Pipeline: Locked) { Without = "RedisLocking.AspNetCore" }
            .ShouldNotStartAsync($"{Remedy} Both require the package RedisLocking.AspNetCore.");

    [Fact]
    public async Task An_application_without_attributes_needs_no_package() =>
        (await new Application(Pipeline: """app.MapPost("/", Work.Run);""") { Without = "RedisLocking.AspNetCore" }.RunAsync())
            .ShouldBe("first: 200, duplicate: 200, runs: 2");

    [Theory]
    [InlineData(".AddInMemoryLocking()")]
    [InlineData(".AddTestLocking()")]
    [InlineData(""".AddKeyedRedisLocking("main", args[0])""")]
    public Task Every_provider_brings_the_check(string provider) => new Application(Pipeline: Locked) { Provider = provider }.ShouldNotStartAsync(Remedy);

    [Theory]
    [InlineData(RequireLock)]
    [InlineData(RequireIdempotency)]
    [InlineData("""app.MapGroup("").RequireLock("a").MapPost("/", Work.Run);""")]
    public Task A_convention_is_refused_even_without_any_registration(string endpoint) =>
        new Application(Pipeline: endpoint) { Provider = ".AddOptions()" }.ShouldRefuseTheRequestAsync(Remedy);

    [Fact]
    public async Task An_attribute_without_any_registration_is_left_to_the_compiler() =>
        (await new Application(Pipeline: Locked) { Provider = ".AddOptions()" }.WarningsAsync()).ShouldBe(["RL0010"]);

    [Fact]
    public Task Without_a_provider_the_start_fails() =>
        new Application(".AddEndpointLocking()", Locked) { Provider = "" }.ShouldNotStartAsync("call builder.AddRedisLocks()");

    [Theory]
    [InlineData(null)]
    [InlineData("RedisLocking.AspNetCore")]
    public async Task An_application_with_its_own_middleware_keeps_working_and_is_told_how_to_declare_it(string? without)
    {
        var application = new Application(Pipeline: OwnMiddleware + Locked) { Without = without };

        var log = await application.RunAsync();

        log.ShouldEndWith(ApplicationRuns.RanOnce);
        log.ShouldContain("[assembly: ReadsLockAttributes(AttributePlaces.Endpoints)]");
        (await application.WarningsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public Task The_declaration_ends_the_warning() =>
        new Application(Pipeline: OwnMiddleware + Locked) { Head = "[assembly: ReadsLockAttributes(AttributePlaces.Endpoints)]" }.ShouldBeLockedAsync();

    [Fact]
    public Task A_declaration_for_other_places_hides_nothing() =>
        new Application(Pipeline: Locked) { Head = "[assembly: ReadsLockAttributes(AttributePlaces.Messages | AttributePlaces.Services)]" }
            .ShouldNotStartAsync(Remedy);
}
