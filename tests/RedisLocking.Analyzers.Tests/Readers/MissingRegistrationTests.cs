using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

[Tier.System, CpuIntensive]
public sealed class MissingRegistrationTests
{
    private const string AddMediatR = ".AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())";
    private const string Lambda = """app.MapPost("/", [{|RL0010:Locked("a")|}] () => 1);""";
    private const string Request = """[{|RL0010:Locked("a")|}] record Pay : IRequest;""";

    [Theory]
    [InlineData(Lambda)]
    [InlineData("""app.MapPost("/", Pay); [{|RL0010:Idempotent|}] int Pay() => 1;""")]
    [InlineData("""app.MapGroup("/").{|RL0010:RequireLock|}("a");""")]
    [InlineData("""app.MapPost("/", () => 1).{|RL0010:RequireIdempotency|}();""")]
    [InlineData("""public class Orders : ControllerBase { [{|RL0010:Locked("a")|}] public void Pay() { } }""")]
    [InlineData("""[{|RL0010:Locked("a")|}] public class Chat : Microsoft.AspNetCore.SignalR.Hub;""")]
    public async Task Locked_endpoint_is_reported_only_without_its_registration(string source)
    {
        (await Verify.ProgramDiagnosticsAsync(CreateProgram("", source))).ShouldHaveSingleItem()
            .ShouldContain("on an endpoint are not registered; call builder.AddRedisLocks()");
        await Verify.ProgramDiagnosticsAsync(CreateProgram(".AddRedisLocks()", RemoveMarkup(source)));
    }

    [Theory]
    [InlineData(".AddHealthChecks().AddLocking()", Lambda)]
    [InlineData(".AddMediatR(cfg => cfg.AddLocking())", Lambda)]
    [InlineData(AddMediatR + ".AddHealthChecks().AddLocking()", Request)]
    public Task Unrelated_registration_does_not_suppress_RL0010(string services, string source) =>
        Verify.ProgramDiagnosticsAsync(CreateProgram(services, source));

    [Theory]
    [InlineData(Request, ".AddRedisLocks()")]
    [InlineData(Request, ".AddMediatR(cfg => cfg.AddLocking())")]
    [InlineData(Request, ".AddSingleton(typeof(IPipelineBehavior<,>), typeof(LockingBehavior<,>))")]
    [InlineData("record Pay : IRequest, {|RL0010:ILockedRequest|} { public LockName LockName => default; }", ".AddRedisLocks()")]
    [InlineData("[{|RL0010:Locked|}] record Pay : IRequest, ILockedRequest { public LockName LockName => default; }", ".AddRedisLocks()")]
    public async Task Locked_request_is_reported_only_without_its_registration(string source, string registration)
    {
        (await Verify.ProgramDiagnosticsAsync(CreateProgram(AddMediatR, source))).ShouldHaveSingleItem()
            .ShouldEndWith("before you register another lock provider");
        await Verify.ProgramDiagnosticsAsync(CreateProgram(AddMediatR + registration, RemoveMarkup(source)));
    }

    [Fact]
    public async Task RL0010_includes_the_name_of_a_missing_package()
    {
        var messages = await Verify.ProgramDiagnosticsAsync(CreateProgram("", Lambda), RemoveAspNetCorePackage);

        messages.ShouldHaveSingleItem().ShouldEndWith("and add the package RedisLocking.AspNetCore");

        static Project RemoveAspNetCorePackage(Project project) => project.WithMetadataReferences(
            project.MetadataReferences.Where(reference => Path.GetFileName(reference.Display) != "RedisLocking.AspNetCore.dll"));
    }

    [Theory]
    [InlineData("Endpoints", Lambda + "record Pay;")]
    [InlineData("MediatRRequests", Request)]
    public async Task Only_the_matching_ReadsLockAttributes_value_suppresses_RL0010(string place, string source)
    {
        await Verify.ProgramDiagnosticsAsync($"[assembly: ReadsLockAttributes(~AttributePlaces.{place})] {CreateProgram(AddMediatR, source)}");
        await Verify.ProgramDiagnosticsAsync($"[assembly: ReadsLockAttributes(AttributePlaces.{place})] {CreateProgram(AddMediatR, RemoveMarkup(source))}");
    }

    [Theory]
    [InlineData("class Own { object? Read(Endpoint endpoint) => endpoint.Metadata.GetMetadata<LockedAttribute>(); }")]
    [InlineData("class Elsewhere { void Add(IServiceCollection services) => RedisLocksServiceCollectionExtensions.AddRedisLocks(services); }")]
    [InlineData("class Tests { [Xunit.Fact] public void Runs() { } }")]
    public Task RL0010_is_not_reported_in_a_project_with_a_custom_reader_or_tests(string types) =>
        Verify.ProgramDiagnosticsAsync(CreateProgram("", RemoveMarkup(Lambda) + types));

    [Fact]
    public Task RL0010_is_not_reported_in_a_class_library() =>
        Verify.DiagnosticsAsync($"class Host {{ void Run() {{ {CreateProgram("", RemoveMarkup(Lambda))} }} }}");

    [Fact]
    public Task RL0010_is_not_reported_in_an_executable_without_a_host() =>
        Verify.ProgramDiagnosticsAsync($"""Console.WriteLine(); [Locked("a")] public class Orders : ControllerBase; {RemoveMarkup(Request)}""");

    [Theory]
    [InlineData(LibraryForm.Source)]
    [InlineData(LibraryForm.ReferenceAssembly)]
    [InlineData(LibraryForm.Package)]
    public Task RL0010_is_not_reported_if_a_library_might_contain_the_registration(LibraryForm form) => Verify.ProgramDiagnosticsAsync(
        CreateProgram(".AddShop()", RemoveMarkup(Lambda)),
        project => project.WithLibrary(
            form, "public static class Shop { public static void AddShop(this IServiceCollection services) => services.AddRedisLocks(); }"));

    [Fact]
    public Task RL0010_is_reported_despite_a_package_that_does_not_use_RedisLocking() => Verify.ProgramDiagnosticsAsync(
        CreateProgram(".AddShop()", Lambda),
        project => project.WithLibrary(LibraryForm.Package, "public static class Shop { public static void AddShop(this IServiceCollection services) { } }"));

    [Fact]
    public async Task RL0009_and_RL0010_are_reported_by_single_file_analysis()
    {
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.CreateProject(workspace, CreateProgram("", RemoveMarkup(Lambda) + """[Locked("a")] record Pay;""")).AsExecutable();
        var model = (await project.Documents.Last().GetSemanticModelAsync())!;

        var diagnostics = await model.Compilation.WithAnalyzers(AnalyzedCode.Analyzers)
            .GetAnalyzerSemanticDiagnosticsAsync(model, filterSpan: null, CancellationToken.None);

        diagnostics.Select(diagnostic => diagnostic.Id).ShouldBe(["RL0009", "RL0010"], ignoreOrder: true);
    }

    private static string RemoveMarkup(string source) => MarkedCode.Read(source).Text;

    private static string CreateProgram(string services, string rest) =>
        $"var builder = WebApplication.CreateBuilder(); builder.Services.AddInMemoryLocking(){services}; var app = builder.Build(); {rest}";
}
