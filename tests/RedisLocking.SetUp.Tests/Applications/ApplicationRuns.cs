using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Nodes;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;
using RedisLocking.TestSupport;

namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Compiles an application against the real packages, and runs it with a dedicated Redis server.</summary>
internal static class ApplicationRuns
{
    public const string RanOnce = "first: 200, duplicate: 409, runs: 1";

    private static readonly Assembly TestAssembly = typeof(ApplicationRuns).Assembly;

    private static readonly ImmutableArray<DiagnosticAnalyzer> Analyzers =
    [
        .. Assembly.Load("RedisLocking.Analyzers").GetTypes()
            .Where(type => type.IsDefined(typeof(DiagnosticAnalyzerAttribute)))
            .Select(type => (DiagnosticAnalyzer)Activator.CreateInstance(type)!),
    ];

    private static readonly PortableExecutableReference[] Libraries =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Where(path => path != TestAssembly.Location)
            .Where(path => Path.GetFileNameWithoutExtension(path) is not ("RedisLocking.Analyzers" or "RedisLocking.TestSupport"))
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    /// <summary>Returns the IDs of the warnings that the RedisLocking analyzers report.</summary>
    public static async Task<string[]> GetWarningsAsync(this Application application)
    {
        var diagnostics = await application.GetDiagnosticsAsync();
        return [.. diagnostics.Where(diagnostic => diagnostic.Severity >= DiagnosticSeverity.Warning).Select(diagnostic => diagnostic.Id)];
    }

    public static Task<ImmutableArray<Diagnostic>> GetDiagnosticsAsync(this Application application) =>
        Compile(application).WithAnalyzers(Analyzers).GetAnalyzerDiagnosticsAsync();

    /// <summary>Runs the application and returns its output. The last line contains the result.</summary>
    public static async Task<string> RunAsync(this Application application)
    {
        var folder = Directory.CreateTempSubdirectory("redislocking-set-up-").FullName;
        try
        {
            Compile(application).Emit(Path.Combine(folder, $"{application.Name}.dll")).Success.ShouldBeTrue();
            foreach (var project in CompileProjects(application))
                project.Emit(Path.Combine(folder, $"{project.AssemblyName}.dll")).Success.ShouldBeTrue();
            WriteRuntimeConfig(application, folder);
            var paths = GetLibraries(application).Select(library => library.FilePath!);
            foreach (var path in paths.Where(path => path.StartsWith(AppContext.BaseDirectory, StringComparison.Ordinal)))
                File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(path)), path);

            await using var redis = await RedisServer.StartAsync();

            // On a busy machine, the first connection of a new process can exceed the default timeout of 5 seconds.
            var connectionString = $"{redis.ConnectionString},connectTimeout=60000";
            var globalization = $"DOTNET_SYSTEM_GLOBALIZATION_INVARIANT={application.HasInvariantGlobalization}";
            var assembly = Path.Combine(folder, $"{application.Name}.dll");
            await using var process = ServerProcess.Start(folder, "env", globalization, "dotnet", assembly, connectionString);
            await Eventually.BecomesTrueAsync(() => process.HasExited, "the application has exited", TestTimeouts.LongOperation);
            return process.Log.Trim();
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Asserts that the handler runs once, and that there are no log entries or analyzer warnings.</summary>
    public static async Task ShouldBeLockedAsync(this Application application)
    {
        (await application.RunAsync()).ShouldBe(RanOnce);
        (await application.GetWarningsAsync()).ShouldBeEmpty();
    }

    /// <summary>Asserts that the handler runs once, and that the event is logged with the message.</summary>
    public static async Task ShouldBeLockedAndLogAsync(this Application application, int eventId, string message)
    {
        var log = await application.RunAsync();
        log.ShouldEndWith(RanOnce, customMessage: log);
        log.ShouldContain($"[{eventId}]", customMessage: log);
        log.ShouldContain(message, Case.Sensitive, log);
    }

    public static async Task ShouldNotStartAsync(this Application application, string remedy)
    {
        var result = (await application.RunAsync()).Split('\n')[^1];
        result.ShouldStartWith("no start: ");
        result.ShouldContain(remedy);
    }

    public static async Task ShouldFailTheRequestAsync(this Application application, string remedy)
    {
        var log = await application.RunAsync();
        log.ShouldEndWith("first: 500, duplicate: 0, runs: 0");
        log.ShouldContain(remedy);
    }

    private static void WriteRuntimeConfig(Application application, string folder)
    {
        var config = JsonNode.Parse(File.ReadAllText(Path.ChangeExtension(TestAssembly.Location, "runtimeconfig.json")))!;
        if (application.DisablesDynamicCode)
            config["runtimeOptions"]!["configProperties"]!["System.Runtime.CompilerServices.RuntimeFeature.IsDynamicCodeSupported"] = false;
        File.WriteAllText(Path.Combine(folder, $"{application.Name}.runtimeconfig.json"), config.ToJsonString());
    }

    private static IEnumerable<PortableExecutableReference> GetLibraries(Application application) =>
        Libraries.Where(library => Path.GetFileNameWithoutExtension(library.FilePath) != application.OmittedPackage);

    private static List<CSharpCompilation> CompileProjects(Application application)
    {
        List<CSharpCompilation> projects = [];
        Add("Contracts", application.Contracts);
        Add("Library", application.Library);
        return projects;

        void Add(string name, string? source)
        {
            if (source is null)
                return;

            var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary);
            var compilation = CSharpCompilation.Create(name, [CSharpSyntaxTree.ParseText(source)], GetLibraries(application), options);
            projects.Add(compilation.AddReferences(projects.Select(project => project.ToMetadataReference())));
        }
    }

    private static CSharpCompilation Compile(Application application)
    {
        var compilation = CSharpCompilation.Create(application.Name, [CSharpSyntaxTree.ParseText(application.Source)], GetLibraries(application));
        compilation = compilation.AddReferences(CompileProjects(application).Select(project => project.ToMetadataReference()));
        compilation.GetDiagnostics().Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error).ShouldBeEmpty();
        return compilation;
    }
}
