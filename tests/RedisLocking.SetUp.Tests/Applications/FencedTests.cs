namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>
/// Verifies that <c>[Fenced]</c> is never ignored. <c>ReadsLockAttributes</c> doesn't cover it, because code that acquires locks begins no transaction.
/// </summary>
[Tier.System]
public sealed class FencedTests
{
    private const string Declaration = "[assembly: ReadsLockAttributes(AttributePlaces.Endpoints | AttributePlaces.MediatRRequests)]";

    [Theory]
    [InlineData(null)]
    [InlineData("RedisLocking.AspNetCore")]
    public async Task Startup_fails_for_a_fenced_endpoint_without_the_adapter(string? omittedPackage)
    {
        var application = new Application(Pipeline: """app.MapPost("/", [Locked("a"), Fenced<Microsoft.EntityFrameworkCore.DbContext>] () => Work.Run());""")
        {
            Provider = Application.OnlyProvider,
            Directives = Declaration,
            OmittedPackage = omittedPackage,
        };

        await application.ShouldNotStartAsync("has the [Fenced] attribute, but the services that enforce it are not registered. Call builder.AddRedisLocks().");
        (await application.GetWarningsAsync()).ShouldBe(["RL0010"]);
    }

    [Fact]
    public Task Startup_fails_for_a_fenced_endpoint_without_the_EF_Core_package() =>
        new Application(Pipeline: """app.MapPost("/", [Locked("a"), Fenced] () => Work.Run());""")
        { OmittedPackage = "RedisLocking.EntityFrameworkCore" }.ShouldNotStartAsync("Add the package RedisLocking.EntityFrameworkCore");

    [Fact]
    public Task Fenced_MediatR_request_fails_without_the_adapter() =>
        new Application(
            ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())",
            """app.MapPost("/", (ISender sender) => sender.Send(new Pay()));""",
            """
                [Locked("a"), Fenced<Microsoft.EntityFrameworkCore.DbContext>] public record Pay : IRequest;
                public class Handler : IRequestHandler<Pay> { public Task Handle(Pay request, CancellationToken ct) => Work.Run(); }
                """)
        { Provider = Application.OnlyProvider, Directives = $"using MediatR; {Declaration}" }
            .ShouldFailTheRequestAsync("has the [Fenced] attribute, but the locking behavior is not registered");
}
