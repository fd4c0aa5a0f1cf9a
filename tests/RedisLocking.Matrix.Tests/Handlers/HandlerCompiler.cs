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
        using System.Text.Json.Serialization;
        using System.Threading;
        using System.Threading.Tasks;
        using Microsoft.AspNetCore.Builder;
        using Microsoft.AspNetCore.Http;
        using Microsoft.AspNetCore.Mvc;
        using Microsoft.AspNetCore.Mvc.RazorPages;
        using Microsoft.AspNetCore.Razor.Hosting;
        using Microsoft.AspNetCore.Routing;
        using RedisLocking;
        using RedisLocking.Matrix.Tests.Handlers;
        using Blazor = Microsoft.AspNetCore.Components;
        """;

    private static readonly string[] ReferencedAssemblyPrefixes =
    [
        "System.", "Microsoft.AspNetCore.", "Microsoft.Extensions.", "Microsoft.Net.Http.Headers", "FastEndpoints", "FluentValidation",
        "RedisLocking.Abstractions", "RedisLocking.Matrix",
    ];

    private static readonly CSharpParseOptions ParseOptions =
        CSharpParseOptions.Default.WithFeatures([new("InterceptorsNamespaces", "Microsoft.AspNetCore.Http.Generated")]);

    private static readonly CSharpCompilation EmptyCompilation = CSharpCompilation.Create(
        "Handlers",
        references: ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => ReferencedAssemblyPrefixes.Any(name => Path.GetFileName(path).StartsWith(name, StringComparison.Ordinal)))
            .Select(path => MetadataReference.CreateFromFile(path)),
        options: new(OutputKind.DynamicallyLinkedLibrary, concurrentBuild: false));

    public static Assembly Compile(Plan plan)
    {
        var sources = plan.Endpoints.Select(endpoint => new HandlerSource(endpoint)).ToList();
        var text = string.Join('\n', [Usings, .. sources.Select(source => source.AssemblyAttributes), .. sources.Select(source => source.Types)]);

        Compilation compilation = EmptyCompilation.AddSyntaxTrees(CSharpSyntaxTree.ParseText(text, ParseOptions));
        if (plan.Application.Code is EndpointCode.SourceGenerated)
            compilation = EndpointGenerator.AddGeneratedEndpoints(compilation, ParseOptions);

        using var image = new MemoryStream();
        var result = compilation.Emit(image);
        if (!result.Success)
            throw new InvalidOperationException($"{result.Diagnostics.First(diagnostic => diagnostic.Severity is DiagnosticSeverity.Error)}\n{text}");
        return Assembly.Load(image.ToArray());
    }
}
