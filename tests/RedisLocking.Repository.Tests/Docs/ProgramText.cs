using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Compiles complete source files from the documents. A complete file starts with a <c>using</c> directive.</summary>
internal static class ProgramText
{
    // The implicit usings of every application, followed by the additional usings of web applications.
    private static readonly string[] Usings =
        ["System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Threading", "System.Threading.Tasks"];

    private static readonly string[] WebUsings =
    [
        "System.Net.Http.Json", "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Http", "Microsoft.AspNetCore.Routing",
        "Microsoft.Extensions.Configuration", "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    // These warnings report that two packages reference different versions of an assembly. The SDK suppresses them in every project.
    private static readonly string[] IgnoredBySdk = ["CS1701", "CS1702"];

    public static bool IsProgram(string code)
    {
        var firstLine = code.Split('\n')[0];
        return firstLine.StartsWith("using ", StringComparison.Ordinal) && firstLine.EndsWith(';') && !firstLine.Contains('=');
    }

    /// <summary>Compiles the file as part of an application that references every package.</summary>
    /// <returns>The errors and warnings.</returns>
    public static IReadOnlyList<string> Compile(string code) => GetErrorsAndWarnings(CreateCompilation(code).GetDiagnostics());

    /// <summary>Compiles the file against specific assemblies.</summary>
    /// <returns>The errors and warnings.</returns>
    public static IReadOnlyList<string> Compile(string code, IEnumerable<MetadataReference> references) =>
        GetErrorsAndWarnings(CreateCompilation(code).WithReferences(references).GetDiagnostics());

    /// <summary>Compiles the file in the same way, and writes <c>Program.dll</c> into the folder.</summary>
    /// <returns>The errors and warnings.</returns>
    public static IReadOnlyList<string> Build(string code, string folder) =>
        GetErrorsAndWarnings(CreateCompilation(code).Emit(Path.Combine(folder, "Program.dll")).Diagnostics);

    private static string[] GetErrorsAndWarnings(IEnumerable<Diagnostic> diagnostics) =>
        [.. diagnostics.Where(diagnostic => diagnostic.Severity >= DiagnosticSeverity.Warning).Select(diagnostic => diagnostic.ToString())];

    private static CSharpCompilation CreateCompilation(string code)
    {
        var file = CSharpSyntaxTree.ParseText(code, path: "Program.cs");
        string[] usings = code.Contains("WebApplication.", StringComparison.Ordinal) ? [.. Usings, .. WebUsings] : Usings;
        var implicitUsings = CSharpSyntaxTree.ParseText(string.Concat(usings.Select(name => $"global using {name};\n")), path: "Usings.cs");
        var hasStatements = file.GetCompilationUnitRoot().Members.OfType<GlobalStatementSyntax>().Any();

        return CSharpCompilation.Create(
            "Program",
            [implicitUsings, file],
            RuntimeReferences.ByName.Values,
            new CSharpCompilationOptions(
                hasStatements ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary,
                specificDiagnosticOptions: IgnoredBySdk.Select(id => KeyValuePair.Create(id, ReportDiagnostic.Suppress)),
                nullableContextOptions: NullableContextOptions.Enable));
    }
}
