using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

[Tier.Unit]
public sealed class MissingRegistrationTests
{
    private const string AddMediatR = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())";
    private const string Lambda = """app.MapPost("/", [{|RL0010:Locked("a")|}] () => 1);""";
    private const string Request = """[{|RL0010:Locked("a")|}] record Pay : IRequest;""";

    [Theory]
    [InlineData(Lambda, ".AddLocking()")]
    [InlineData(Lambda, ".AddIdempotency()")]
    [InlineData("""app.MapPost("/", Pay); [{|RL0010:Idempotent|}] int Pay() => 1;""", ".AddIdempotency()")]
    [InlineData("""app.MapGroup("/").{|RL0010:RequireLock|}("a");""", ".AddEndpointLocking()")]
    [InlineData("""app.MapPost("/", () => 1).{|RL0010:RequireIdempotency|}();""", ".AddEndpointLocking()")]
    [InlineData("""public class Orders : ControllerBase { [{|RL0010:Locked("a")|}] public void Pay() { } }""", ".AddEndpointLocking()")]
    [InlineData("""[{|RL0010:Locked("a")|}] public class Chat : Microsoft.AspNetCore.SignalR.Hub;""", ".AddEndpointLocking()")]
    public async Task An_endpoint_is_reported_until_it_has_its_registration(string source, string registration)
    {
        (await Verify.FoundInProgramAsync(Program("", source))).ShouldHaveSingleItem()
            .ShouldEndWith("on an endpoint; call builder.Services.AddEndpointLocking()");
        await Verify.FoundInProgramAsync(Program(registration, Unmarked(source)));
    }

    [Theory]
    [InlineData(".AddHealthChecks().AddLocking()", Lambda)]
    [InlineData(".AddMediatRLocking()", Lambda)]
    [InlineData(".AddLocking()", """app.MapPost("/", [Locked("a"), {|RL0010:Idempotent|}] () => 1);""")]
    [InlineData(AddMediatR + ".AddEndpointLocking()", Request)]
    public Task A_registration_for_something_else_does_not_count(string services, string source) => Verify.FoundInProgramAsync(Program(services, source));

    [Theory]
    [InlineData(Request, ".AddMediatRLocking()")]
    [InlineData(Request, ".AddMediatR(cfg => cfg.AddLocking())")]
    [InlineData(Request, ".AddSingleton(typeof(IPipelineBehavior<,>), typeof(LockingBehavior<,>))")]
    [InlineData("record Pay : IRequest, {|RL0010:ILockedRequest|} { public LockName LockName => default; }", ".AddMediatRLocking()")]
    [InlineData("[{|RL0010:Locked|}] record Pay : IRequest, ILockedRequest { public LockName LockName => default; }", ".AddMediatRLocking()")]
    public async Task A_request_is_reported_until_it_has_its_registration(string source, string registration)
    {
        (await Verify.FoundInProgramAsync(Program(AddMediatR, source))).ShouldHaveSingleItem().ShouldEndWith("call builder.Services.AddMediatRLocking()");
        await Verify.FoundInProgramAsync(Program(AddMediatR + registration, Unmarked(source)));
    }

    [Fact]
    public async Task The_misplaced_parenthesis_is_explained() =>
        (await Verify.FoundInProgramAsync(Program(AddMediatR + ".AddLocking()", Request)))
            .ShouldHaveSingleItem().ShouldEndWith("AddLocking() outside of AddMediatR(…) is only for endpoints");

    [Fact]
    public async Task A_missing_package_is_named() =>
        (await Verify.FoundInProgramAsync(
            Program("", Lambda),
            project => project.WithMetadataReferences(
                project.MetadataReferences.Where(reference => Path.GetFileName(reference.Display) != "RedisLocking.AspNetCore.dll"))))
        .ShouldHaveSingleItem().ShouldEndWith("of the package RedisLocking.AspNetCore");

    [Theory]
    [InlineData("Endpoints", Lambda + "record Pay;")]
    [InlineData("MediatRRequests", Request)]
    public async Task Only_the_declaration_of_the_place_ends_it(string place, string source)
    {
        await Verify.FoundInProgramAsync($"[assembly: ReadsLockAttributes(~AttributePlaces.{place})] {Program(AddMediatR, source)}");
        await Verify.FoundInProgramAsync($"[assembly: ReadsLockAttributes(AttributePlaces.{place})] {Program(AddMediatR, Unmarked(source))}");
    }

    [Theory]
    [InlineData("class Own { object? Read(Endpoint endpoint) => endpoint.Metadata.GetMetadata<LockedAttribute>(); }")]
    [InlineData("class Elsewhere { void Add(IServiceCollection services) => LockingServiceCollectionExtensions.AddEndpointLocking(services); }")]
    [InlineData("class Tests { [Xunit.Fact] public void Runs() { } }")]
    public Task A_project_with_a_reader_or_with_tests_is_left_alone(string types) => Verify.FoundInProgramAsync(Program("", Unmarked(Lambda) + types));

    [Fact]
    public Task A_class_library_is_left_alone() => Verify.FoundAsync($"class Host {{ void Run() {{ {Program("", Unmarked(Lambda))} }} }}");

    [Fact]
    public Task An_executable_that_hosts_nothing_is_left_alone() =>
        Verify.FoundInProgramAsync($"""Console.WriteLine(); [Locked("a")] public class Orders : ControllerBase; {Unmarked(Request)}""");

    [Theory]
    [InlineData(LibraryForm.Source)]
    [InlineData(LibraryForm.ReferenceAssembly)]
    [InlineData(LibraryForm.Package)]
    public Task A_library_may_have_the_registration(LibraryForm form) => Verify.FoundInProgramAsync(
        Program(".AddShop()", Unmarked(Lambda)),
        project => project.WithLibrary(
            form, "public static class Shop { public static void AddShop(this IServiceCollection services) => services.AddEndpointLocking(); }"));

    [Fact]
    public Task A_package_that_does_not_use_RedisLocking_cannot_have_it() => Verify.FoundInProgramAsync(
        Program(".AddShop()", Lambda),
        project => project.WithLibrary(LibraryForm.Package, "public static class Shop { public static void AddShop(this IServiceCollection services) { } }"));

    [Fact]
    public async Task An_editor_gets_both_rules_from_the_analysis_of_one_file()
    {
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.MakeProject(workspace, Program("", Unmarked(Lambda) + """[Locked("a")] record Pay;""")).AsExecutable();
        var model = (await project.Documents.Last().GetSemanticModelAsync())!;

        var found = await model.Compilation.WithAnalyzers(AnalyzedCode.Analyzers)
            .GetAnalyzerSemanticDiagnosticsAsync(model, filterSpan: null, CancellationToken.None);

        found.Select(diagnostic => diagnostic.Id).ShouldBe(["RL0009", "RL0010"], ignoreOrder: true);
    }

    private static string Unmarked(string source) => MarkedCode.Read(source).Text;

    private static string Program(string services, string rest) =>
        $"var builder = WebApplication.CreateBuilder(); builder.Services.AddInMemoryLocking(){services}; var app = builder.Build(); {rest}";
}
