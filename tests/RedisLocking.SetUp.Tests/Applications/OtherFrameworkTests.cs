namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Tests attributes in frameworks that have no adapter.</summary>
[Tier.System, Extended]
public sealed class OtherFrameworkTests
{
    private const string FastEndpointsRemedy =
        "app.UseFastEndpoints(c => c.Endpoints.Configurator = ep => ep.Options(b => b.WithLockAttributesOf(ep.EndpointType)))";

    [Theory]
    [InlineData("""[Locked("a")]""")]
    [InlineData("[Idempotent(WaitMilliseconds = 0)]")]
    public async Task Startup_fails_for_an_attribute_on_a_FastEndpoints_class_until_the_remedy_is_applied(string attribute)
    {
        var shop = new Application
        {
            Directives = "using FastEndpoints;",
            Services = ".AddFastEndpoints()",
            Pipeline = "app.UseFastEndpoints();",
            Types = $$"""
                {{attribute}} public class Pay : EndpointWithoutRequest
                {
                    public override void Configure() { Post("/"); AllowAnonymous(); }
                    public override async Task HandleAsync(CancellationToken ct) { await Work.Run(); await Send.OkAsync(); }
                }
                """,
        };

        await shop.ShouldNotStartAsync(FastEndpointsRemedy);

        // A lock on the group doesn't apply the attribute of the class.
        await (shop with { Pipeline = """app.MapGroup("").RequireLock("group").MapFastEndpoints();""" }).ShouldNotStartAsync(FastEndpointsRemedy);
        await (shop with { Pipeline = $"{FastEndpointsRemedy};" }).ShouldBeLockedAsync();
    }

    [Theory]
    [InlineData(
        "Services",
        """public class Pay : FastEndpoints.EndpointWithoutRequest { [Locked("a")] public override Task HandleAsync(CancellationToken ct) => Work.Run(); }""")]
    [InlineData("Messages", """[Locked("order:{Id}")] public record Pay(int Id) : Mediator.IRequest<int>;""")]
    [InlineData("Messages", """
        [Locked("order:{Id}")] public record Pay(int Id);
        public class Consumer : MassTransit.IConsumer<Pay> { public Task Consume(MassTransit.ConsumeContext<Pay> context) => Work.Run(); }
        """)]
    [InlineData("Services", """
        public record Pay(int Id);
        [Locked("a")] public class Consumer : MassTransit.IConsumer<Pay> { public Task Consume(MassTransit.ConsumeContext<Pay> context) => Work.Run(); }
        """)]
    [InlineData("Services", """
        public class Report
        {
            public static void Plan() => Hangfire.RecurringJob.AddOrUpdate<Report>("report", report => report.Run(), "0 3 * * *");
            [Locked("a")] public Task Run() => Work.Run();
        }
        """)]
    [InlineData("Services", """
        [Locked("a")]
        public class Report : Quartz.IJob
        {
            public ValueTask Execute(Quartz.IJobExecutionContext context, CancellationToken cancellationToken) => new(Work.Run());
        }
        """)]
    [InlineData("Services", """public class Orders { [Locked("order:{id}")] public Task PayAsync(int id) => Work.Run(); }""")]
    public async Task Analyzer_warns_about_an_unenforced_attribute_until_its_place_is_declared(string place, string types)
    {
        var shop = new Application(Types: types);

        (await shop.GetWarningsAsync()).ShouldBe(["RL0009"]);

        // Declaring every other place doesn't suppress the warning.
        (await (shop with { Directives = $"[assembly: ReadsLockAttributes(~AttributePlaces.{place})]" }).GetWarningsAsync()).ShouldBe(["RL0009"]);
        (await (shop with { Directives = $"[assembly: ReadsLockAttributes(AttributePlaces.{place})]" }).GetWarningsAsync()).ShouldBeEmpty();
    }
}
