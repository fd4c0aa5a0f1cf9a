namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that a MediatR request's attribute is either enforced, or reported with the call to add.</summary>
[Tier.System]
public sealed class MediatRTests
{
    private const string Remedy = "Call builder.AddRedisLocks(). If you register another lock provider, register it after that call.";
    private const string AddLocks = ".AddRedisLocks().AddInMemoryLocking()";
    private const string AddMediatR = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())";
    private const string AddMediatRWithLocks = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>().AddLocking())";
    private const string Locked = """[Locked("order:{Id}")]""";

    [Fact]
    public async Task Analyzer_warns_and_the_request_fails_without_the_locking_behavior()
    {
        await CreateShop(AddMediatR).ShouldFailTheRequestAsync(Remedy);
        (await CreateShop(AddMediatR).GetWarningsAsync()).ShouldBe(["RL0010"]);
    }

    [Theory]
    [InlineData(AddMediatR + AddLocks)]
    [InlineData(AddLocks + AddMediatR)]
    [InlineData(AddMediatRWithLocks)]
    [InlineData(AddMediatR + ".AddSingleton(typeof(IPipelineBehavior<,>), typeof(LockingBehavior<,>))")]
    public Task Every_registration_of_the_locking_behavior_locks_the_request(string services) => CreateShop(services).ShouldBeLockedAsync();

    [Fact]
    public Task AddRedisLocks_before_another_provider_locks_the_request() =>
        (CreateShop(AddMediatR) with { Builder = "builder.AddRedisLocks();" }).ShouldBeLockedAsync();

    [Fact]
    public async Task Placeholder_from_the_HTTP_request_requires_AddRedisLocks()
    {
        var shop = CreateShop(AddMediatRWithLocks, """[Locked("order:{cookie:order}")]""");

        await shop.ShouldNotStartAsync("add the package RedisLocking.AspNetCore, and call builder.AddRedisLocks()");
        await (shop with { Builder = """builder.AddRedisLocks(); Work.Http.DefaultRequestHeaders.Add("Cookie", "order=1");""" }).ShouldBeLockedAsync();
    }

    [Fact]
    public async Task Handler_in_another_container_is_reported_until_that_container_locks_the_request()
    {
        const string Declaration = "[assembly: ReadsLockAttributes(AttributePlaces.MediatRRequests)]";
        const string Behavior = """
            public class Locking(IMessageLocks locks) : IPipelineBehavior<Pay, Unit>
            {
                public Task<Unit> Handle(Pay request, RequestHandlerDelegate<Unit> next, CancellationToken ct) => locks.RunAsync(request, t => next(t), ct);
            }
            """;

        var log = await CreateModularShop("").RunAsync();
        log.ShouldContain(Declaration);
        log.ShouldEndWith("runs: 2");

        var shop = CreateModularShop(".AddSingleton<IPipelineBehavior<Pay, Unit>>(new Locking(host.GetRequiredService<IMessageLocks>()))");
        await (shop with { Directives = shop.Directives + Declaration, Types = shop.Types + Behavior }).ShouldBeLockedAsync();

        static Application CreateModularShop(string behavior) =>
            CreateShop($".AddSingleton(host => new ServiceCollection(){behavior}{AddMediatR}.BuildServiceProvider().GetRequiredService<ISender>())") with
            {
                Builder = "builder.AddRedisLocks();",
            };
    }

    [Fact]
    public async Task Locked_notification_fails_the_startup_until_its_handler_sends_a_locked_request()
    {
        const string Notification = """
            public record Paid : INotification;
            public class Forwarder(ISender sender) : INotificationHandler<Paid>
            {
                public Task Handle(Paid paid, CancellationToken ct) => sender.Send(new Pay(1), ct);
            }
            """;
        var shop = CreateShop(AddMediatR) with
        {
            Builder = "builder.AddRedisLocks();",
            Pipeline = """app.MapPost("/", (IPublisher publisher) => publisher.Publish(new Paid()));""",
        };

        await (shop with { Types = $"""{shop.Types} [Locked("a")] {Notification}""" }).ShouldNotStartAsync("send a locked request from its handlers");
        await (shop with { Types = shop.Types + Notification }).ShouldBeLockedAsync();
    }

    [Fact]
    public Task Startup_error_includes_the_missing_MediatR_package() =>
        (CreateShop(AddMediatR) with { OmittedPackage = "RedisLocking.MediatR" })
            .ShouldNotStartAsync($"{Remedy} Also add the package RedisLocking.MediatR.");

    [Fact]
    public Task Request_fails_if_the_application_removes_the_locking_behavior() =>
        (CreateShop(AddMediatRWithLocks + ".RemoveAll(typeof(IPipelineBehavior<,>))") with
        {
            Directives = "using MediatR; using Microsoft.Extensions.DependencyInjection.Extensions;",
        }).ShouldFailTheRequestAsync(Remedy);

    [Fact]
    public Task Locked_stream_request_fails_without_the_locking_behavior() =>
        new Application(
            AddMediatR,
            """app.MapPost("/", async (ISender sender) => await sender.CreateStream(new Pay()).CountAsync());""",
            """
            [Locked("a")] public record Pay : IStreamRequest<int>;
            public class Handler : IStreamRequestHandler<Pay, int>
            {
                public async System.Collections.Generic.IAsyncEnumerable<int> Handle(Pay request, CancellationToken ct) { await Work.Run(); yield return 1; }
            }
            """)
        { Provider = Application.OnlyProvider, Directives = "using MediatR;" }.ShouldFailTheRequestAsync(Remedy);

    [Theory]
    [InlineData("", Locked, "put it on the request")]
    [InlineData("[Idempotent]", "", "Put the attribute on the endpoint that sends it.")]
    public async Task Analyzer_warns_and_startup_fails_for_a_misplaced_attribute(string onRequest, string onHandle, string remedy)
    {
        var shop = CreateShop(AddMediatRWithLocks, onRequest, onHandle);

        await shop.ShouldNotStartAsync(remedy);
        (await shop.GetWarningsAsync()).ShouldBe(["RL0009"]);
    }

    [Fact]
    public async Task Idempotent_attribute_works_after_it_is_moved_from_the_request_to_its_endpoint()
    {
        var shop = CreateShop(AddLocks + AddMediatR, onRequest: "") with
        {
            Pipeline = """app.MapPost("/", [Idempotent(WaitMilliseconds = 0)] (ISender sender) => sender.Send(new Pay(1)));""",
        };

        (await shop.RunAsync()).ShouldBe(ApplicationRuns.RanOnce);
        (await shop.GetWarningsAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Redundant_attribute_on_Handle_does_not_affect_a_locked_request() =>
        (await CreateShop(AddMediatRWithLocks, onHandle: Locked).RunAsync()).ShouldBe(ApplicationRuns.RanOnce);

    [Fact]
    public async Task Request_with_a_custom_locking_behavior_fails_until_that_is_declared()
    {
        const string declaration = "[assembly: ReadsLockAttributes(AttributePlaces.MediatRRequests)]";
        var shop = CreateShop(AddMediatR + ".AddSingleton<IPipelineBehavior<Pay, Unit>, Own>()");
        shop = shop with
        {
            Types = shop.Types + """
                public class Own(ILockProvider locks) : IPipelineBehavior<Pay, Unit>
                {
                    public async Task<Unit> Handle(Pay request, RequestHandlerDelegate<Unit> next, CancellationToken ct)
                    {
                        var locked = (LockedAttribute)Attribute.GetCustomAttribute(typeof(Pay), typeof(LockedAttribute));
                        await using var lease = await locks.Mutex(LockTemplate.Parse(locked.Templates[0]).Format($"{request.Id}")).AcquireAsync(TimeSpan.Zero);
                        return await next(ct);
                    }
                }
                """,
        };

        await shop.ShouldFailTheRequestAsync(declaration);
        await (shop with { Directives = shop.Directives + declaration }).ShouldBeLockedAsync();
    }

    private static Application CreateShop(string services, string onRequest = Locked, string onHandle = "") => new()
    {
        Directives = "using MediatR;",
        Provider = Application.OnlyProvider,
        Services = services,
        Pipeline = """
            app.MapPost("/", async (ISender sender) =>
            {
                try { await sender.Send(new Pay(1)); return Results.Ok(); }
                catch (LockConflictException) { return Results.Conflict(); }
            });
            """,
        Types = $$"""
            {{onRequest}} public record Pay(int Id) : IRequest;
            public class Handler : IRequestHandler<Pay> { {{onHandle}} public Task Handle(Pay request, CancellationToken ct) => Work.Run(); }
            """,
    };
}
