namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that an endpoint's attribute is either enforced, or reported with the call to add.</summary>
[Tier.System]
public sealed class EndpointTests
{
    private const string Remedy = "Call builder.AddRedisLocks(). If you register another lock provider, register it after that call.";

    private const string Locked = """app.MapPost("/", [Locked("a")] () => Work.Run());""";
    private const string Idempotent = """app.MapPost("/", [Idempotent(WaitMilliseconds = 0)] () => Work.Run());""";
    private const string RequireLock = """app.MapPost("/", Work.Run).RequireLock("a");""";
    private const string RequireIdempotency = """app.MapPost("/", Work.Run).RequireIdempotency(new IdempotentAttribute { WaitMilliseconds = 0 });""";

    private const string CustomMiddleware = """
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
    public async Task Analyzer_warns_and_startup_fails_if_only_the_provider_is_registered(string endpoint)
    {
        var application = new Application(Pipeline: endpoint) { Provider = Application.OnlyProvider };

        await application.ShouldNotStartAsync(Remedy);
        (await application.GetWarningsAsync()).ShouldBe(["RL0010"]);
    }

    [Theory]
    [MemberData(nameof(Endpoints))]
    public Task AddRedisLocks_is_sufficient_to_protect_an_endpoint(string endpoint) =>
        new Application(Pipeline: endpoint).ShouldBeLockedAsync();

    [Fact]
    public Task AddRedisLocks_before_another_provider_protects_an_endpoint() =>
        new Application(Pipeline: Locked) { Builder = "builder.AddRedisLocks();", Provider = Application.OnlyProvider }.ShouldBeLockedAsync();

    [Fact]
    public Task Startup_fails_if_in_memory_locks_replace_Redis_in_Production() =>
        new Application(".AddInMemoryLocking()", Locked).ShouldNotStartAsync("Call AddInMemoryLocking only in Development");

    [Fact]
    public Task Startup_error_includes_the_missing_AspNetCore_package() =>
        new Application(Pipeline: Locked) { Provider = Application.OnlyProvider, OmittedPackage = "RedisLocking.AspNetCore" }
            .ShouldNotStartAsync($"{Remedy} Also add the package RedisLocking.AspNetCore.");

    [Fact]
    public async Task An_application_without_attributes_needs_no_package() =>
        (await new Application(Pipeline: """app.MapPost("/", Work.Run);""") { OmittedPackage = "RedisLocking.AspNetCore" }.RunAsync())
            .ShouldBe("first: 200, duplicate: 200, runs: 2");

    [Theory]
    [InlineData(".AddInMemoryLocking()")]
    [InlineData(".AddTestLocking()")]
    [InlineData(""".AddKeyedRedisLocking("main", args[0])""")]
    public Task Every_provider_registration_adds_the_startup_check(string provider) =>
        new Application(Pipeline: Locked) { Provider = provider }.ShouldNotStartAsync(Remedy);

    [Theory]
    [InlineData(RequireLock)]
    [InlineData(RequireIdempotency)]
    [InlineData("""app.MapGroup("").RequireLock("a").MapPost("/", Work.Run);""")]
    public Task Request_fails_if_a_convention_is_used_without_any_registration(string endpoint)
    {
        var convention = endpoint == RequireIdempotency ? "RequireIdempotency" : "RequireLock";
        var message = $"{convention}, but the services that enforce it are not registered. {Remedy}";
        return new Application(Pipeline: endpoint) { Provider = ".AddOptions()" }.ShouldFailTheRequestAsync(message);
    }

    [Fact]
    public async Task Analyzer_warns_about_an_attribute_without_any_registration() =>
        (await new Application(Pipeline: Locked) { Provider = ".AddOptions()" }.GetWarningsAsync()).ShouldBe(["RL0010"]);

    [Theory]
    [InlineData(null)]
    [InlineData("RedisLocking.AspNetCore")]
    public Task Startup_error_for_custom_locking_middleware_suggests_the_declaration(string? omittedPackage) =>
        new Application(Pipeline: CustomMiddleware + Locked) { Provider = Application.OnlyProvider, OmittedPackage = omittedPackage }
            .ShouldNotStartAsync("[assembly: ReadsLockAttributes(AttributePlaces.Endpoints)]");

    [Theory]
    [InlineData(null)]
    [InlineData("RedisLocking.AspNetCore")]
    public Task ReadsLockAttributes_lets_custom_middleware_lock_the_endpoint(string? omittedPackage) =>
        new Application(Pipeline: CustomMiddleware + Locked)
        {
            OmittedPackage = omittedPackage,
            Provider = Application.OnlyProvider,
            Directives = "[assembly: ReadsLockAttributes(AttributePlaces.Endpoints)]",
        }.ShouldBeLockedAsync();

    [Fact]
    public Task ReadsLockAttributes_for_other_places_does_not_suppress_the_endpoint_error() =>
        new Application(Pipeline: Locked)
        {
            Provider = Application.OnlyProvider,
            Directives = "[assembly: ReadsLockAttributes(AttributePlaces.Messages | AttributePlaces.Services)]",
        }.ShouldNotStartAsync(Remedy);
}
