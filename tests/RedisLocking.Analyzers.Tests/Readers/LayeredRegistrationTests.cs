using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

/// <summary>Tests RL0010 across project references. Each case must have the same result in an IDE and in a build.</summary>
[Tier.System, CpuIntensive]
public sealed class LayeredRegistrationTests : IDisposable
{
    private const string Usings = "using System.Threading; using System.Threading.Tasks; using MediatR; using Microsoft.AspNetCore.Builder;";
    private const string AddMediatR = "AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Pay>())";
    private const string Handler = "class PayHandler : IRequestHandler<Pay> { public Task Handle(Pay pay, CancellationToken ct) => Task.CompletedTask; }";
    private const string Handlers = $"""[Locked("a")] public record Pay : IRequest; {Handler}""";
    private const string NestedHandlers = $$"""public class Feature { {{Handlers}} }""";
    private const string Setup = $$"""public static class Setup { public static void AddShop(this IServiceCollection s) => s.{{AddMediatR}}; }""";
    private const string Behavior = "public class Logging<TRequest, TResponse>;";
    private const string Controller = """public class Orders : Microsoft.AspNetCore.Mvc.ControllerBase { [Locked("a")] public void Pay() { } }""";

    // The Web SDK generates this attribute for each referenced project that uses MVC.
    private const string ApplicationPart = """[assembly: Microsoft.AspNetCore.Mvc.ApplicationParts.ApplicationPart("Library0")]""";

    private const string ConfigurableSetup =
        $$"""
        public static class Setup
        {
            public static void AddShop(this IServiceCollection s, Microsoft.Extensions.Configuration.IConfiguration configuration, string database) =>
                s.{{AddMediatR}};

            public static void AddBus(this IServiceCollection s, System.Reflection.Assembly handlers) =>
                s.AddMediatR(cfg => cfg.RegisterServicesFromAssembly(handlers));

            public static void AddBusFor<T>(this IServiceCollection s) => s.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<T>());
        }

        public static class Bus<T>
        {
            public static void Add(IServiceCollection s) => s.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<T>());
        }
        """;

    // These tests don't reference the package that declares this method.
    private const string TestingPackage = "public static class Testing { public static void AddTestLocking(this object s) { } }";

    private const string Endpoints =
        """
        public static class Endpoints
        {
            public static void MapLambda(this WebApplication app) => app.MapPost("/", [Locked("a")] () => 1);
            public static void MapMethod(this WebApplication app) => app.MapPost("/", Pay);
            public static void MapUnlocked(this WebApplication app) => app.MapPost("/", () => 1);
            public static void MapOptional(this WebApplication app, bool writes) { if (writes) app.MapPost("/", Pay); }
            public static void MapOverloaded(this WebApplication app) => app.MapPost("/", () => 1);
            public static void MapOverloaded(this WebApplication app, string route) => app.MapPost(route, Pay);
            [Locked("a")] static int Pay() => 1;
        }
        """;

    // Each module has a method with the same name, and the classes differ only in their namespace or their containing type.
    private const string Modules =
        $$"""
        namespace Orders
        {
            public static class Module
            {
                public static void Add(IServiceCollection s) => s.{{AddMediatR}};
                public static void Map(WebApplication app) => app.MapPost("/", [Locked("a")] () => 1);
            }

            public class Update { public class Module { public void Map(WebApplication app) => app.MapPut("/", [Locked("a")] () => 1); } }
            public class Search { public class Module { public void Map(WebApplication app) => app.MapGet("/", () => 1); } }
        }

        namespace Reports
        {
            public static class Module
            {
                public static void Add(IServiceCollection s) { }
                public static void Map(WebApplication app) => app.MapGet("/", () => 1);
            }
        }
        """;

    private const string OverriddenModule =
        """
        public class Module { public virtual void Map(WebApplication app) => app.MapPost("/", [Locked("a")] () => 1); }
        public class ReadOnlyModule : Module { public override void Map(WebApplication app) => app.MapGet("/", () => 1); }
        """;

    private readonly DirectoryInfo _buildFolder = Directory.CreateTempSubdirectory("redislocking-projects-");

    public void Dispose() => _buildFolder.Delete(recursive: true);

    [Theory]
    [InlineData("services.{|RL0010:AddShop|}();", "the lock of Pay", Handlers + Setup)]
    [InlineData("services.{|RL0010:AddShop|}();", "the lock of Pay", Handlers, Setup)]
    [InlineData("services.{|RL0010:AddMediatR|}(cfg => cfg.RegisterServicesFromAssembly(typeof(Pay).Assembly));", "the lock of Pay", Handlers)]
    [InlineData("services.AddSingleton<ILockProvider>(_ => null!).{|RL0010:AddShop|}();", "the lock of Pay", Handlers + Setup)]
    [InlineData("services.{|RL0010:AddMediatR|}(cfg => cfg.RegisterServicesFromAssemblyContaining<Feature>());", "the lock of Feature.Pay", NestedHandlers)]
    [InlineData("""services.{|RL0010:AddShop|}(builder.Configuration, "Data Source=shop.db");""", "the lock of Pay", Handlers + ConfigurableSetup)]
    [InlineData("app.{|RL0010:MapControllers|}();", "the lock of Orders", Controller)]
    [InlineData("app.{|RL0010:MapLambda|}();", "[Locked] in MapLambda", Endpoints)]
    [InlineData("app.{|RL0010:MapMethod|}();", "[Locked] in MapMethod", Endpoints)]
    [InlineData("Orders.Module.{|RL0010:Add|}(services);", "the lock of Pay", Handlers + Modules)]
    [InlineData("Orders.Module.{|RL0010:Map|}(app);", "[Locked] in Map", Handlers + Modules)]
    [InlineData("new Orders.Update.Module().{|RL0010:Map|}(app);", "[Locked] in Map", Handlers + Modules)]
    public async Task Call_that_adds_the_locked_handlers_of_another_project_is_reported_only_without_the_registration(
        string program, string lockedCode, params string[] libraries)
    {
        var message = (await VerifyAsync(program, libraries)).ShouldHaveSingleItem();

        message.ShouldContain(lockedCode);
        message.ShouldContain("call builder.AddRedisLocks()");
        message.ShouldEndWith("if this host runs no locked handler, add RL0010 to NoWarn in its project file");
        await VerifyAsync($"services.AddRedisLocks(); {MarkedCode.Read(program).Text}", libraries);
    }

    [Theory]
    [InlineData("""app.MapPost("/", [{|RL0010:Locked("a")|}] () => 1);""", "public class Unrelated;")]
    [InlineData("""services.AddShop(); [{|RL0010:Locked("a")|}] record Refund : IRequest;""", "public record Pay : IRequest;" + Setup)]
    public Task Attribute_in_the_host_is_reported_if_no_library_makes_the_registration(string program, string library) => VerifyAsync(program, library);

    [Theory]
    [InlineData("class Locks { void Add(IServiceCollection s) => s.AddRedisLocks(); }")]
    [InlineData("class Locks { System.Action Add(IServiceCollection s) => () => s.AddRedisLocks(); }")]
    [InlineData("class Locks { void Add(IServiceCollection s) => s.AddMediatR(cfg => cfg.AddOpenBehavior(typeof(LockingBehavior<,>))); }")]
    [InlineData("class Locks { object? Find(System.IServiceProvider scope) => scope.GetService<IMessageLocks>(); }")]
    public Task RL0010_is_not_reported_if_a_method_body_of_a_library_might_enforce_the_locks(string library) =>
        VerifyAsync("services.AddShop();", Handlers + Setup, library);

    [Theory]
    [InlineData("services.AddCache();", Handlers + Setup + "public static class Cache { public static void AddCache(this IServiceCollection s) { } }")]
    [InlineData("services.AddShop();", "public record Pay : IRequest;" + Handler + Setup)]
    [InlineData("services.AddShop();", """[Locked("a")] public record Pay : IRequest;""" + Setup)]
    [InlineData("services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Program>());", Handlers)]
    [InlineData("services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Program>().AddOpenBehavior(typeof(Logging<,>)));", Handlers + Behavior)]
    [InlineData("services.AddMediatR(cfg => cfg.AddOpenBehavior(typeof(Logging<,>)).RegisterServicesFromAssemblyContaining<Program>());", Handlers + Behavior)]
    [InlineData("services.AddTestLocking(); services.AddShop();", TestingPackage + Handlers + Setup)]
    [InlineData("services.AddShop(); class AutoGeneratedProgram;", Handlers + Setup)]
    [InlineData("services.AddControllers().ConfigureApplicationPartManager(parts => { }); app.MapControllers();", Controller)]
    [InlineData("app.MapUnlocked();", Endpoints)]
    [InlineData("app.MapOptional(writes: false);", Endpoints)]
    [InlineData("app.MapOverloaded();", Endpoints)]
    [InlineData("Reports.Module.Add(services); Reports.Module.Map(app);", Handlers + Modules)]
    [InlineData("new Orders.Search.Module().Map(app);", Handlers + Modules)]
    [InlineData("Module module = new ReadOnlyModule(); module.Map(app);", OverriddenModule)]
    [InlineData("services.AddBus(typeof(Program).Assembly);", Handlers + ConfigurableSetup)]
    [InlineData("services.AddBusFor<Program>();", Handlers + ConfigurableSetup)]
    [InlineData("Bus<Program>.Add(services);", Handlers + ConfigurableSetup)]
    [InlineData("services.AddMediatR(cfg => { cfg.TypeEvaluator = _ => false; cfg.RegisterServicesFromAssemblyContaining<Pay>(); });", Handlers)]
    public Task RL0010_is_not_reported_for_a_host_that_might_run_no_locked_handler_without_its_lock(string program, string library) =>
        VerifyAsync(program, library);

    [Fact]
    public Task RL0010_is_not_reported_for_the_controller_of_a_library_that_is_not_an_application_part() => Verify.ProgramDiagnosticsAsync(
        CreateProgram("app.MapControllers();"),
        project => project.WithBuiltProject(_buildFolder, "Other", Controller));

    [Fact]
    public Task RL0010_is_not_reported_if_the_registration_is_in_a_project_whose_reference_assembly_has_no_attribute() => Verify.ProgramDiagnosticsAsync(
        CreateProgram("services.AddShop();"),
        project => project
            .WithBuiltProject(_buildFolder, "Shop", $"{Usings} {Handlers} {Setup}")
            .WithBuiltProject(_buildFolder, "Locks", "class Locks { void Add(IServiceCollection s) => s.AddRedisLocks(); }")
            .WithUnmarkedReferenceAssembly("Locks", "class Locks;"));

    [Theory]
    [InlineData("System.Infrastructure")]
    [InlineData("Microsoft.Shop.Infrastructure")]
    public Task RL0010_is_not_reported_if_the_registration_is_in_a_project_with_a_framework_prefix(string name) => Verify.ProgramDiagnosticsAsync(
        CreateProgram("services.AddShop();"),
        project => project
            .WithBuiltProject(_buildFolder, "Shop", $"{Usings} {Handlers} {Setup}")
            .WithBuiltProject(_buildFolder, name, "class Locks { void Add(IServiceCollection s) => s.AddRedisLocks(); }")
            .WithUnmarkedReferenceAssembly(name, "class Locks;"));

    [Fact]
    public Task RL0010_is_not_reported_if_a_library_has_a_dependency_that_the_host_does_not_see() => Verify.ProgramDiagnosticsAsync(
        CreateProgram("services.AddShop();"),
        project =>
        {
            var withHidden = project.WithBuiltProject(_buildFolder, "Hidden", "public class Hidden;");
            var withBoth = withHidden.WithBuiltProject(_buildFolder, "Shop", $"{Usings} {Handlers} {Setup} class User {{ object Use() => new Hidden(); }}");
            return withBoth.RemoveMetadataReference(withHidden.MetadataReferences[^1]);
        });

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("This is not an assembly.")]
    public Task RL0010_is_not_reported_if_the_implementation_of_a_library_is_unreadable(string? content) => Verify.ProgramDiagnosticsAsync(
        CreateProgram("services.AddShop();"),
        project =>
        {
            var withLibrary = project.WithBuiltProject(_buildFolder, "Shop", $"{Usings} {Handlers} {Setup}");
            var implementation = Path.Combine(_buildFolder.FullName, "Shop.dll");
            File.Delete(implementation);
            if (content is not null)
                File.WriteAllText(implementation, content);
            return withLibrary;
        });

    private static string CreateProgram(string statements) =>
        $"{ApplicationPart} var builder = WebApplication.CreateBuilder(); var services = builder.Services; var app = builder.Build(); {statements}";

    // Each library references the preceding ones.
    private async Task<IReadOnlyList<string>> VerifyAsync(string statements, params string[] libraries)
    {
        var inIde = await VerifyWithAsync((project, name, source) => project.WithLibrary(LibraryForm.Source, source, name));
        var inBuild = await VerifyWithAsync((project, name, source) => project.WithBuiltProject(_buildFolder, name, source));
        inBuild.ShouldBe(inIde);
        return inBuild;

        Task<IReadOnlyList<string>> VerifyWithAsync(Func<Project, string, string, Project> addLibrary) => Verify.ProgramDiagnosticsAsync(
            CreateProgram(statements),
            host => libraries.Index().Aggregate(host, (project, library) => addLibrary(project, $"Library{library.Index}", $"{Usings} {library.Item}")));
    }
}
