using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>Runs the source generator for minimal APIs, as a project with Native AOT does. The build copies it from the targeting pack.</summary>
internal static class EndpointGenerator
{
    private const string AssemblyName = "Microsoft.AspNetCore.Http.RequestDelegateGenerator";

    private static readonly Type GeneratorType = Assembly.LoadFrom(Path.Combine(AppContext.BaseDirectory, $"{AssemblyName}.dll"))
        .GetType($"{AssemblyName}.RequestDelegateGenerator", throwOnError: true)!;

    /// <summary>Adds the code that intercepts the <c>Map…</c> calls. Throws if the generator leaves a call to ASP.NET Core.</summary>
    public static Compilation AddGeneratedEndpoints(Compilation compilation, CSharpParseOptions options)
    {
        var generator = (IIncrementalGenerator)Activator.CreateInstance(GeneratorType)!;
        var driver = CSharpGeneratorDriver.Create([generator.AsSourceGenerator()], parseOptions: options);
        driver.RunGeneratorsAndUpdateCompilation(compilation, out var generated, out var diagnostics);
        if (!diagnostics.IsEmpty || generated.SyntaxTrees.Count() == compilation.SyntaxTrees.Count())
            throw new InvalidOperationException($"Not all endpoints were generated. {string.Join('\n', diagnostics)}");

        return generated;
    }
}
