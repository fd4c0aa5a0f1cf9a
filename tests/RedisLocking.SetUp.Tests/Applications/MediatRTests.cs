namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that a MediatR request's attribute is either enforced, or reported with the call to add.</summary>
[Tier.System]
public sealed class MediatRTests
{
    private const string Remedy = "Call builder.AddRedisLocks(). With another provider registration, call builder.Services.AddMediatRLocking().";
    private const string AddMediatR = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())";
    private const string AddMediatRWithLocks = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>().AddLocking())";
    private const string Locked = """[Locked("order:{Id}")]""";

    [Theory]
    [InlineData(AddMediatR)]
    [InlineData(AddMediatR + ".AddLocking()")] // The parenthesis is in the wrong place.
    public async Task Without_the_behavior_the_compiler_warns_and_the_request_is_refused(string services)
    {
        await Shop(services).ShouldRefuseTheRequestAsync(Remedy);
        (await Shop(services).WarningsAsync()).ShouldBe(["RL0010"]);
    }

    [Theory]
    [InlineData(AddMediatR + ".AddMediatRLocking()")]
    [InlineData(".AddMediatRLocking()" + AddMediatR)]
    [InlineData(AddMediatRWithLocks)]
    [InlineData(AddMediatR + ".AddSingleton(typeof(IPipelineBehavior<,>), typeof(LockingBehavior<,>))")]
    public Task Every_way_to_add_the_behavior_locks(string services) => Shop(services).ShouldBeLockedAsync();

    [Fact]
    public Task Without_the_package_the_start_fails_and_names_it() =>
        (Shop(AddMediatR) with { Without = "RedisLocking.MediatR" }).ShouldNotStartAsync($"{Remedy} Both require the package RedisLocking.MediatR.");

    [Fact]
    public Task An_application_that_removes_the_behavior_does_not_start() =>
        (Shop(AddMediatR + ".AddMediatRLocking().RemoveAll(typeof(IPipelineBehavior<,>))") with
        {
            Head = "using MediatR; using Microsoft.Extensions.DependencyInjection.Extensions;",
        }).ShouldNotStartAsync(Remedy);

    [Fact]
    public Task A_stream_is_refused_too() =>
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
        { Head = "using MediatR;" }.ShouldRefuseTheRequestAsync(Remedy);

    [Theory]
    [InlineData("", Locked, "put it on the request")]
    [InlineData("[Idempotent]", "", "Put the attribute on the endpoint that sends it.")]
    public async Task An_attribute_in_the_wrong_place_is_warned_of_and_stops_the_start(string onRequest, string onHandle, string remedy)
    {
        var shop = Shop(AddMediatRWithLocks, onRequest, onHandle);

        await shop.ShouldNotStartAsync(remedy);
        (await shop.WarningsAsync()).ShouldBe(["RL0009"]);
    }

    [Fact]
    public async Task A_needless_attribute_on_Handle_does_not_stop_a_locked_request() =>
        (await Shop(AddMediatRWithLocks, onHandle: Locked).RunAsync()).ShouldBe(ApplicationRuns.RanOnce);

    [Fact]
    public async Task An_application_with_its_own_behavior_keeps_working_and_can_declare_it()
    {
        const string declaration = "[assembly: ReadsLockAttributes(AttributePlaces.MediatRRequests)]";
        var shop = Shop(AddMediatR + ".AddSingleton<IPipelineBehavior<Pay, Unit>, Own>()");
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

        var log = await shop.RunAsync();

        log.ShouldEndWith(ApplicationRuns.RanOnce);
        log.ShouldContain(declaration);
        await (shop with { Head = shop.Head + declaration }).ShouldBeLockedAsync();
    }

    private static Application Shop(string services, string onRequest = Locked, string onHandle = "") => new()
    {
        Head = "using MediatR;",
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
