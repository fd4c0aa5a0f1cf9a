using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>Compiles the handlers of each application into a separate assembly, so that a framework doesn't discover the handlers of another.</summary>
internal static class HandlerCompiler
{
    private const string Usings = """
        using System;
        using System.Threading;
        using System.Threading.Tasks;
        using Microsoft.AspNetCore.Http;
        using Microsoft.AspNetCore.Mvc;
        using Microsoft.AspNetCore.Mvc.RazorPages;
        using Microsoft.AspNetCore.Razor.Hosting;
        using RedisLocking;
        using RedisLocking.Matrix.Tests.Handlers;
        using Blazor = Microsoft.AspNetCore.Components;
        """;

    private static readonly string[] ReferencedAssemblyPrefixes =
    [
        "System.Private.CoreLib", "System.Runtime.dll", "System.Collections.dll", "System.Linq.Expressions", "Microsoft.Extensions.Primitives",
        "Microsoft.AspNetCore.Antiforgery", "Microsoft.AspNetCore.Components", "Microsoft.AspNetCore.Http", "Microsoft.AspNetCore.Mvc",
        "Microsoft.AspNetCore.Razor", "Microsoft.AspNetCore.Routing", "FastEndpoints", "FluentValidation", "RedisLocking.Abstractions", "RedisLocking.Matrix",
    ];

    private static readonly CSharpCompilation EmptyCompilation = CSharpCompilation.Create(
        "Handlers",
        references: ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => ReferencedAssemblyPrefixes.Any(name => Path.GetFileName(path).StartsWith(name, StringComparison.Ordinal)))
            .Select(path => MetadataReference.CreateFromFile(path)),
        options: new(OutputKind.DynamicallyLinkedLibrary, concurrentBuild: false));

    public static Assembly Compile(IEnumerable<EndpointCell> endpoints)
    {
        var sources = endpoints.Select(endpoint => new HandlerSource(endpoint)).ToList();
        var text = string.Join('\n', [Usings, .. sources.Select(source => source.AssemblyAttributes), .. sources.Select(source => source.Types)]);

        using var image = new MemoryStream();
        var result = EmptyCompilation.AddSyntaxTrees(CSharpSyntaxTree.ParseText(text)).Emit(image);
        if (!result.Success)
            throw new InvalidOperationException($"{result.Diagnostics.First(diagnostic => diagnostic.Severity is DiagnosticSeverity.Error)}\n{text}");
        return Assembly.Load(image.ToArray());
    }
}
