using System.Globalization;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Leases;

[Tier.System, CpuIntensive]
public sealed class NameSpellingTests
{
    private const string Noon = "2030-01-02T12:00:00.0000000Z";
    private const string Utc = "new DateTime(2030, 1, 2, 12, 0, 0, DateTimeKind.Utc)";
    private const string ByDay = """locks.Mutex(LockName.Format($"day:{day}"));""";
    private const string Endpoint = """app.MapPost("/{day}", () => 1).RequireLock("day:{day}");""";

    [Theory]
    [InlineData("DateOnly", "new DateOnly(2030, 1, 2)", "x", "2030-01-02")]
    [InlineData("TimeOnly", "new TimeOnly(3, 0)", "x", "03:00:00.0000000")]
    [InlineData("DateTime", Utc, "x", Noon)]
    [InlineData("DateTime", $"{Utc}.ToLocalTime()", "x", Noon)]
    [InlineData("DateTime", "new DateTime(2030, 1, 2, 12, 0, 0)", "x:s", Noon)]
    [InlineData("DateTimeOffset", "new DateTimeOffset(2030, 1, 2, 14, 0, 0, TimeSpan.FromHours(2))", "x:O", Noon)]
    [InlineData("DateTimeOffset", $"{Utc}.AddHours(-1)", "x + TimeSpan.FromHours(1)", Noon)]
    [InlineData("decimal", "1.50m", "x", "1.5")]
    [InlineData("decimal", "decimal.Negate(0.00m)", "x", "0")]
    [InlineData("decimal", "0.0000000000000000000000000001m", "x:G29", "0.0000000000000000000000000001")]
    [InlineData("System.Numerics.Decimal64", "(System.Numerics.Decimal64)1.50m", "x", "1.5")]
    [InlineData("bool", "true", "x", "true")]
    [InlineData("bool", "true", "!x", "false")]
    public async Task Suggested_format_produces_the_same_name_as_a_template(string type, string value, string hole, string spelling)
    {
        foreach (var declared in new[] { type, $"{type}?" })
        {
            var message = (await Verify.DiagnosticsAsync(CreateNamesClass(declared, $"{{|RL0011:{{{hole}}}|}}"))).ShouldHaveSingleItem();
            var suggestedHole = message[message.IndexOf('{', StringComparison.Ordinal)..(message.LastIndexOf('}') + 1)];
            var correctedSource = CreateNamesClass(declared, suggestedHole);

            await Verify.DiagnosticsAsync(correctedSource);
            (await CompileAndRunAsync(correctedSource)).ShouldBe(LockTemplate.Parse("a:{x}").Format(spelling));
        }

        string CreateNamesClass(string declared, string written) =>
            $$"""
            public static class Names
            {
                public static LockName Make() => Of({{value}});
                static LockName Of({{declared}} x) => LockName.Format($"a:{{written}}");
            }
            """;
    }

    [Theory]
    [InlineData("""locks.Mutex($"day:{|RL0011:{day}|}");""")]
    [InlineData("""locks.Semaphore($"{id}:{|RL0011:{flag}|}:{|RL0011:{day:d}|}", 2);""")]
    [InlineData("""locks.ReadLock($"at:{|RL0011:{time:O}|}");""")]
    [InlineData("""locks.WriteLock(new LockName($"day:{|RL0011:{day}|}"));""")]
    [InlineData("""LockName? name = $"day:{|RL0011:{day}|}";""")]
    public Task Interpolated_string_that_is_converted_to_a_lock_name_is_reported(string statement) => Verify.DiagnosticsAsync(CreateSource(statement));

    [Theory]
    [InlineData("""LockName.Format($"a:{id}:{Guid.Empty}:{1.5}:{1.5f}:{TimeSpan.Zero}:{DayOfWeek.Monday}:{null as string}");""")]
    [InlineData("""LockName.Format($"a:{day:O}:{day:o}:{day:yyyy-MM-dd}:{time:yyyy-MM-dd}:{time:O}:{time:HH:mm:ss.fffffff}");""")]
    [InlineData("""locks.Mutex($"day:{day:O}");""")]
    [InlineData("""locks.Job($"day:{day}"); locks.Election(LockName.Format($"day:{day}"));""")]
    [InlineData("""Console.WriteLine($"day:{day}"); _ = new Exception($"day:{day}");""")]
    public Task Matching_formats_and_strings_that_are_not_lock_names_are_not_reported(string statement) =>
        Verify.DiagnosticsAsync(CreateSource($"{Endpoint} {statement}"));

    [Theory]
    [InlineData($"{ByDay} {Endpoint}", "")]
    [InlineData($$"""{{ByDay}} app.MapPost("/{d}", [Locked("a", "day:{route:d|trim}")] () => 1);""", "")]
    [InlineData($$"""{{ByDay}} app.MapGroup("/").RequireLock(new LockedAttribute(["day:{d}"]) { Policy = "p" });""", "")]
    [InlineData(ByDay, """[Locked("day:{Day}")] record Close(DateOnly Day) : IRequest;""")]
    [InlineData("""const string Day = "day"; locks.Mutex($"{Day}:{id}/{day}"); app.MapGroup("/").RequireLock(Day + ":{id}/{day}");""", "")]
    [InlineData($$"""LockName.Format($"day:{flag}"); {{Endpoint}}""", "")]
    [InlineData($$"""LockName.Format($"day:{DateTimeOffset.Now:O}"); {{Endpoint}}""", "")]
    [InlineData("""LockName.Format($"day:{flag}");""", """[Locked("day:{On}")] record Turn(bool On) : IRequest;""")]
    public async Task Format_mismatch_is_a_warning_if_a_template_has_the_same_shape(string statements, string types)
    {
        var diagnostic = await FindWithWarningsAsErrorsAsync(CreateSource(statements) + types);

        diagnostic.IsWarningAsError.ShouldBeTrue();
        diagnostic.GetMessage(CultureInfo.InvariantCulture).ShouldStartWith("The lock template 'day:{");
    }

    [Theory]
    [InlineData(ByDay, "")]
    [InlineData($$"""{{ByDay}} app.MapGroup("/").RequireLock("days:{day}", "day:{a}:{b}", "to" + "day:{day}");""", "")]
    [InlineData($$"""{{ByDay}} Other.RequireLock("day:{day}");""", "static class Other { public static void RequireLock(string text) { } }")]
    [InlineData("""LockName.Format($"{day}"); app.MapGroup("/").RequireLock("{day}");""", "")]
    [InlineData("""LockName.Format($"{id}:{day}"); app.MapGroup("/").RequireLock("{a}:{b}");""", "")]
    [InlineData($$"""LockName.Format($"day:{day:yyyyMMdd}"); {{Endpoint}}""", "")]
    public async Task Format_mismatch_without_a_matching_template_is_only_a_suggestion(string statements, string types) =>
        (await FindWithWarningsAsErrorsAsync(CreateSource(statements) + types)).Severity.ShouldBe(DiagnosticSeverity.Info);

    private static string CreateSource(string statements) =>
        $"static class Work {{ static void Run(WebApplication app, ILockProvider locks, int id, DateOnly day, DateTime time, bool flag) {{ {statements} }} }}";

    private static async Task<Diagnostic> FindWithWarningsAsErrorsAsync(string source)
    {
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.CreateProject(workspace, source);
        var strict = project.WithCompilationOptions(project.CompilationOptions!.WithGeneralDiagnosticOption(ReportDiagnostic.Error));
        return (await AnalyzedCode.FindAsync(strict)).ShouldHaveSingleItem();
    }

    private static async Task<LockName> CompileAndRunAsync(string source)
    {
        using var workspace = new AdhocWorkspace();
        using var image = new MemoryStream();
        var compilation = await AnalyzedCode.CreateProject(workspace, source).GetCompilationAsync();
        compilation!.Emit(image).Diagnostics.ShouldNotContain(diagnostic => diagnostic.Severity >= DiagnosticSeverity.Warning);
        image.Position = 0;
        var assembly = new AssemblyLoadContext(name: null, isCollectible: true).LoadFromStream(image);
        return (LockName)assembly.GetType("Names")!.GetMethod("Make")!.Invoke(obj: null, parameters: null)!;
    }
}
