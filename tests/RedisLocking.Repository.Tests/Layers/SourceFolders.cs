using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RedisLocking.Repository.Tests.Layers;

/// <summary>
/// Finds the dependencies between the folders of a project by using compiler binding. It detects types that are used implicitly, such as through
/// <c>var</c>, <c>new()</c>, or member access, and distinguishes types with the same name.
/// </summary>
internal sealed class SourceFolders
{
    public const string Root = "the root";

    private const string ImplicitUsings =
        """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private readonly CSharpCompilation _compilation;
    private readonly Lazy<IReadOnlyList<TypeUse>> _typeUses;

    /// <summary>Creates a compilation of the project.</summary>
    /// <param name="assembly">The project's assembly name. That assembly is excluded from the references, because its source is compiled instead.</param>
    /// <param name="files">The text of each file, keyed by its path in the project.</param>
    public SourceFolders(string assembly, IReadOnlyDictionary<string, string> files)
    {
        var options = new CSharpParseOptions(LanguageVersion.Preview);
        _compilation = CSharpCompilation.Create(
            assembly,
            files.Select(file => CSharpSyntaxTree.ParseText(file.Value, options, file.Key))
                .Append(CSharpSyntaxTree.ParseText(ImplicitUsings, options)),
            RuntimeReferences.ByName.Where(reference => reference.Key != assembly).Select(reference => reference.Value),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true, nullableContextOptions: NullableContextOptions.Enable));
        _typeUses = new(() => [.. _compilation.SyntaxTrees.SelectMany(FindTypeUses)]);
        Names = files.Keys.Select(GetFolder).ToHashSet();
    }

    public IReadOnlySet<string> Names { get; }

    /// <summary>Gets the compiler errors, which can hide dependencies. Errors for generated log methods without a body (CS8795, CS0762) are excluded.</summary>
    public IEnumerable<string> Errors =>
        _compilation.GetDiagnostics()
            .Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error && diagnostic.Id is not ("CS8795" or "CS0762"))
            .Select(diagnostic => diagnostic.ToString());

    /// <summary>Gets each use of a type, including the types of other assemblies.</summary>
    public IReadOnlyList<TypeUse> TypeUses => _typeUses.Value;

    public IReadOnlyList<FolderUse> FindUses()
    {
        var uses =
            from use in TypeUses
            let usingFolder = GetFolder(use.File)
            let declaringFolders = use.Type.DeclaringSyntaxReferences.Select(declaration => GetFolder(declaration.SyntaxTree.FilePath)).ToHashSet()
            where !declaringFolders.Contains(usingFolder)
            from usedFolder in declaringFolders
            select new FolderUse(usingFolder, usedFolder, $"{use.File}:{use.Line}");
        return [.. uses.Distinct()];
    }

    /// <summary>Finds the files that declare a type of this project. The symbol can come from the compilation of another project.</summary>
    public IEnumerable<string> FindDeclaringFiles(INamedTypeSymbol type)
    {
        while (type.ContainingType is { } outerType)
            type = outerType;

        var metadataName = type.ContainingNamespace.IsGlobalNamespace ? type.MetadataName : $"{type.ContainingNamespace}.{type.MetadataName}";
        var declaredType = _compilation.Assembly.GetTypeByMetadataName(metadataName);
        return declaredType?.DeclaringSyntaxReferences.Select(declaration => declaration.SyntaxTree.FilePath) ?? [];
    }

    private IEnumerable<TypeUse> FindTypeUses(SyntaxTree tree)
    {
        var model = _compilation.GetSemanticModel(tree);
        return
            from node in tree.GetRoot().DescendantNodes()
            where node is SimpleNameSyntax or BaseObjectCreationExpressionSyntax
            from type in GetReferencedTypes(model.GetSymbolInfo(node).Symbol)
            select new TypeUse(tree.FilePath, node.GetLocation().GetLineSpan().StartLinePosition.Line + 1, type);
    }

    private static IEnumerable<INamedTypeSymbol> GetReferencedTypes(ISymbol? symbol) => symbol switch
    {
        INamedTypeSymbol named => [named.OriginalDefinition, .. named.TypeArguments.SelectMany(GetReferencedTypes)],
        IArrayTypeSymbol array => GetReferencedTypes(array.ElementType),
        { ContainingType: { } type } => [type.OriginalDefinition],
        _ => [],
    };

    private static string GetFolder(string path)
    {
        var separator = path.IndexOf('/');
        return separator > 0 ? path[..separator] : Root;
    }
}
