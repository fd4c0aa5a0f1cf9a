namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Tests build-time OpenAPI generation, which starts the application although Redis might not be configured.</summary>
[Tier.System]
public sealed class BuildTimeTests
{
    private const string Endpoints = """app.MapPost("/", () => { }); app.MapPost("/users", [Idempotent, Locked("a")] () => { });""";

    [Theory]
    [InlineData(".AddRedisLocking()", "")]
    [InlineData(".AddRedisLocking((string)null)", "app.UseIdempotency().UseLocking();")]
    public async Task It_needs_no_Redis(string provider, string pipeline) =>
        (await new Application(".AddEndpointLocking()", pipeline + Endpoints) { Provider = provider, Name = "GetDocument.Insider" }.RunAsync())
            .ShouldStartWith("first: 200");

    [Fact]
    public Task The_application_itself_does() =>
        new Application(".AddEndpointLocking()", Endpoints) { Provider = ".AddRedisLocking()" }.ShouldNotStartAsync("RedisLocking has no Redis");
}
