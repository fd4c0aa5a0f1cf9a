namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Tests build-time OpenAPI generation, which starts the application although Redis might not be configured.</summary>
[Tier.System]
public sealed class BuildTimeTests
{
    private const string Endpoints = """app.MapPost("/", () => { }); app.MapPost("/users", [Idempotent, Locked("a")] () => { });""";

    [Theory]
    [InlineData(".AddRedisLocking()", "")]
    [InlineData(".AddRedisLocking((string)null)", "app.UseIdempotency().UseLocking();")]
    public async Task Build_time_document_generation_does_not_require_Redis(string provider, string pipeline)
    {
        // This is the name of the entry assembly while the document is generated.
        var application = new Application(".AddEndpointLocking()", pipeline + Endpoints) { Provider = provider, Name = "GetDocument.Insider" };

        (await application.RunAsync()).ShouldStartWith("first: 200");
    }

    [Fact]
    public Task Normal_startup_fails_if_Redis_is_not_configured() =>
        new Application(".AddEndpointLocking()", Endpoints) { Provider = ".AddRedisLocking()" }.ShouldNotStartAsync("RedisLocking has no Redis");
}
