namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Tests build-time OpenAPI generation, which starts the application although Redis might not be configured.</summary>
[Tier.System, Extended]
public sealed class BuildTimeTests
{
    private const string Endpoints = """app.MapPost("/", () => { }); app.MapPost("/users", [Idempotent, Locked("a")] () => { });""";

    [Theory]
    [InlineData(".AddRedisLocks()", "")]
    [InlineData(".AddRedisLocks(connectionName: null)", "app.UseIdempotency().UseLocking();")]
    public async Task Build_time_document_generation_does_not_require_Redis(string provider, string pipeline)
    {
        // This is the name of the entry assembly while the document is generated.
        var application = new Application(Pipeline: pipeline + Endpoints) { Provider = provider, Name = "GetDocument.Insider" };

        (await application.RunAsync()).ShouldStartWith("first: 200");
    }

    [Theory]
    [InlineData("GetDocument.Insider", 0)]
    [InlineData("Shop", 2)]
    public async Task Jobs_and_elections_start_unless_the_build_generates_the_document(string name, int expectedCount)
    {
        var application = new Application
        {
            Name = name,
            Directives = "using Microsoft.Extensions.Hosting; using RedisLocking.Jobs;",
            Services = """.AddCronJob<Worker>("invoices", "0 0 1 1 *").AddLeaderElectedService<Worker>("outbox")""",
            Pipeline = """
                var workers = app.Services.GetServices<IHostedService>().OfType<BackgroundService>();
                app.MapPost("/", () => Console.WriteLine($"started: {workers.Count(worker => worker.ExecuteTask != null)}"));
                """,
            Types = """
                public class Worker : ICronJob, ILeaderElectedService
                {
                    public Task RunAsync(JobRun run, CancellationToken ct) => Task.CompletedTask;
                    public Task ExecuteAsync(ILeadership leadership, CancellationToken ct) => Task.Delay(-1, ct);
                }
                """,
        };

        (await application.RunAsync()).ShouldContain($"started: {expectedCount}");
    }

    [Fact]
    public Task Normal_startup_fails_if_Redis_is_not_configured() =>
        new Application(Pipeline: Endpoints) { Provider = ".AddRedisLocks()" }.ShouldNotStartAsync("RedisLocking has no Redis");
}
