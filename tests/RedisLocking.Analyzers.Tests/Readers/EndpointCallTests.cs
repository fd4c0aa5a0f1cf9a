using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

[Tier.System, CpuIntensive]
public sealed class EndpointCallTests
{
    private const string Inner = """[Locked("a")] public virtual string Inner() => "";""";
    private const string Call = "{|RL0009:Inner|}()";
    private const string Orders = $"public class Orders : ControllerBase {{ {Inner} public string Outer() => Inner(); }}";

    [Theory]
    [InlineData(Inner, $"public string Outer() => {Call};", "Locked")]
    [InlineData(Inner, $"[Idempotent] public string Outer() => this.{Call};", "Locked")]
    [InlineData(Inner, $"public Task<string> Outer() => Task.Run(() => {Call});", "Locked")]
    [InlineData("[Idempotent] public void Inner() { }", $"public void Outer() => {Call};", "Idempotent")]
    [InlineData("""[Locked("a"), Fenced<int>] public void Inner() { }""", $"""[Locked("a")] public void Outer() => {Call};""", "Fenced")]
    public async Task Call_to_another_action_is_reported_if_the_caller_lacks_its_attribute(string inner, string outer, string attribute) =>
        (await Verify.DiagnosticsAsync($"public class Orders : ControllerBase {{ {inner} {outer} }} {FencedAttributeTests.Attribute}")).ShouldHaveSingleItem()
            .ShouldBe($"[{attribute}] has no effect on Inner in this call; apply it to the calling endpoint too");

    [Theory]
    [InlineData($"""app.MapPost("/old", () => {Call});""")]
    [InlineData($"""app.MapPost("/old", Outer); string Outer() => {Call};""")]
    [InlineData($"""app.MapPost("/old", () => {Call}); app.MapPost("/other", () => 1).RequireLock("b");""")]
    public Task Call_to_a_locked_handler_from_an_unlocked_endpoint_is_reported(string statements) => Verify.DiagnosticsAsync(CreateRoutes(statements));

    [Theory]
    [InlineData("""app.MapPost("/old", [Locked("a")] () => Inner());""")]
    [InlineData("""app.MapPost("/old", () => Inner()).WithName("old").RequireLock("a");""")]
    [InlineData("""app.MapPost("/old", Outer).RequireLock("a"); string Outer() => Inner();""")]
    [InlineData("""var outer = () => Inner(); app.MapPost("/old", outer).RequireLock("a");""")]
    [InlineData("""var old = app.MapGroup("/old").RequireLock("a"); old.MapPost("/", () => Inner());""")]
    [InlineData("""app.MapPost("/old", () => Inner()).WithMetadata(new LockedAttribute("a"));""")]
    [InlineData("""app.MapPost("/old", async (IDistributedLock one) => { await using var held = await one.AcquireAsync(TimeSpan.Zero); Inner(); });""")]
    [InlineData("Inner();")]
    public Task Call_to_a_locked_handler_is_not_reported_if_the_caller_might_hold_the_lock(string statements) =>
        Verify.DiagnosticsAsync(CreateRoutes(statements));

    [Theory]
    [InlineData($$"""public class Orders : ControllerBase { {{Inner}} [Locked("b")] public string Outer() => Inner(); }""")]
    [InlineData($$"""public class Orders : ControllerBase { {{Inner}} [DisableLocking] public string Outer() => Inner(); }""")]
    [InlineData($$"""public class Orders : ControllerBase { {{Inner}} string Help() => Inner(); [NonAction] public string Other() => Inner(); }""")]
    [InlineData($$"""public class Orders : ControllerBase { {{Inner}} public int Inner(int id) => id; public int Outer() => Inner(1); }""")]
    [InlineData($$"""public class Orders : ControllerBase { {{Inner}} } public class New : Orders { public override string Inner() => base.Inner(); }""")]
    [InlineData($$"""public class Orders : ControllerBase { {{Inner}} } public class Tests { public string Run() => new Orders().Inner(); }""")]
    [InlineData($"""[Locked("b")] {Orders}""")]
    [InlineData($"""{Orders} [Locked("b")] public class New : Orders;""")]
    [InlineData($"[assembly: ReadsLockAttributes(AttributePlaces.Services)] {Orders}")]
    [InlineData($$"""{{Orders}} class Routes { void Add(WebApplication app) => app.MapControllers().RequireLock("a"); }""")]
    public Task Call_to_a_locked_action_is_not_reported_unless_the_caller_is_an_unprotected_endpoint(string source) => Verify.DiagnosticsAsync(source);

    [Fact]
    public Task Locked_method_that_is_not_an_endpoint_is_reported_only_at_its_attribute() => Verify.DiagnosticsAsync(
        """public class Orders : ControllerBase { [{|RL0009:Locked("a")|}] void Inner() { } public void Outer() => Inner(); }""");

    private static string CreateRoutes(string statements) =>
        $$"""
        static class Routes
        {
            static void Add(WebApplication app) { app.MapPost("/new", Inner); {{statements}} }
            [Locked("a")] static string Inner() => "";
        }
        """;
}
