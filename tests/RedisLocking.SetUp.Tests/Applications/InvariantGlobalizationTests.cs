namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Tests the warning for templates that produce other names without ICU.</summary>
[Tier.System, Extended]
public sealed class InvariantGlobalizationTests
{
    private const string Warning = "warn: RedisLocking.SetUp[2]";

    private static readonly Application Endpoints = new()
    {
        Pipeline = """
            app.MapPost("/", [Locked("a:{header:Host|lower}")] () => Work.Run());
            app.MapPost("/{name}", [Locked("b:{name|upper}")] (string name) => name);
            """,
        HasInvariantGlobalization = true,
    };

    [Fact]
    public Task Endpoint_templates_that_change_the_case_log_one_warning_without_ICU() => AssertWarnsOnceAsync(Endpoints, "a:{header:Host|lower}");

    [Fact]
    public Task Message_template_that_changes_the_case_logs_one_warning_without_ICU()
    {
        var application = Endpoints with
        {
            Pipeline = """app.MapPost("/", [Locked("a")] (IMessageLocks locks) => locks.RunAsync(new Register("Ada"), _ => Work.Run()));""",
            Types = """[Locked("user:{Name|trim|upper}")] public record Register(string Name);""",
        };

        return AssertWarnsOnceAsync(application, "user:{Name|trim|upper}");
    }

    [Fact]
    public Task Templates_that_change_the_case_log_nothing_with_ICU() => (Endpoints with { HasInvariantGlobalization = false }).ShouldBeLockedAsync();

    [Fact]
    public Task Template_with_other_modifiers_logs_nothing_without_ICU() =>
        (Endpoints with { Pipeline = """app.MapPost("/", [Locked("a:{header:Host|trim|hash}")] () => Work.Run());""" }).ShouldBeLockedAsync();

    private static async Task AssertWarnsOnceAsync(Application application, string template)
    {
        var output = await application.RunAsync();

        output.AsSpan().Count(Warning).ShouldBe(1, output);
        output.ShouldContain(template);
        output.ShouldEndWith(ApplicationRuns.RanOnce);
    }
}
