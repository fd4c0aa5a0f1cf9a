using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

[Tier.System, CpuIntensive]
public sealed class FencedAttributeTests
{
    private const string Fenced = "{|RL0009:Fenced<int>|}";
    private const string GuardAdvice = "apply it to the endpoint or the request, or guard a transaction in the method";

    // Replaces the attribute of the EF Core package. The analyzer identifies the internal interface by its name.
    internal const string Attribute = """
        public sealed class FencedAttribute<T> : Attribute, RedisLocking.IFencedWork;
        namespace RedisLocking { interface IFencedWork; }
        """;

    [Theory]
    [InlineData($"public class Orders {{ [{Fenced}] public void Pay() {{ }} }}", GuardAdvice)]
    [InlineData("public class Orders { [{|RL0009:Fenced|}] public void Pay() { } }", GuardAdvice)]
    [InlineData($"class Chat : Microsoft.AspNetCore.SignalR.Hub {{ [{Fenced}] public void Send() {{ }} }}", GuardAdvice)]
    [InlineData($"class Edit : Microsoft.AspNetCore.Mvc.RazorPages.PageModel {{ [{Fenced}] public void OnPost() {{ }} }}", "apply it to the page class")]
    [InlineData(
        $"record Pay : IRequest; [{Fenced}] class Handler : IRequestHandler<Pay> "
        + "{ public Task Handle(Pay request, CancellationToken ct) => Task.CompletedTask; }",
        "apply it to the request")]
    [InlineData($"[{Fenced}] record Pay(int Id);", "and declare [assembly: ReadsLockAttributes(AttributePlaces.Messages)]")]
    public async Task Misplaced_Fenced_attribute_is_reported_even_if_the_application_reads_lock_attributes(string source, string advice)
    {
        var message = (await Verify.DiagnosticsAsync($"[assembly: ReadsLockAttributes(AttributePlaces.Services)] {source} {Attribute}")).ShouldHaveSingleItem();

        message.ShouldStartWith("[Fenced] has no effect on ");
        message.ShouldEndWith(advice);
    }

    [Theory]
    [InlineData("""[Locked("a"), Fenced<int>] record Pay : IRequest;""")]
    [InlineData("""[Locked("a"), Fenced] record Pay : IRequest;""")]
    [InlineData("""public class Orders : ControllerBase { [Idempotent, Fenced<int>] public void Pay() { } }""")]
    [InlineData("""static class Routes { static void Map(WebApplication app) => app.MapPost("/", [Idempotent, Fenced<int>] () => 1); }""")]
    [InlineData("""[assembly: ReadsLockAttributes(AttributePlaces.Messages)] [Locked("a"), Fenced<int>] record Pay;""")]
    [InlineData("""class FencedAttribute : Attribute; class Garden { [Fenced] public void Dig() { } }""")]
    public Task Supported_Fenced_attributes_and_unrelated_attributes_are_not_reported(string source) => Verify.DiagnosticsAsync($"{source} {Attribute}");
}
