using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Reads the <see cref="LibraryCode"/> of a project whose source is available, as it is in an IDE.</summary>
internal static class SourceCodeReader
{
    public static LibraryCode Read(Compilation library, SourceNames names)
    {
        var lockedFunctions = names.Find("Locked", "LockedAttribute")
            .Select(name => SourceNames.GetQualified(name).Parent)
            .OfType<AttributeSyntax>()
            .Select(attribute => attribute.Parent!.Parent!);
        return new LibraryCode(
            Dependencies: [.. library.ReferencedAssemblyNames.Select(dependency => dependency.Name)],
            Uses: name => names.ContainsAny(name),
            MediatRMethods: GetContainingMethods(names.Find("AddMediatR"), names),
            LockedEndpointMethods: GetContainingMethods(lockedFunctions.SelectMany(function => FindDelegates(function, names)), names));
    }

    // Returns the expressions that convert a function to a delegate: a lambda itself, or the name of a method that is used without a call.
    private static IEnumerable<SyntaxNode> FindDelegates(SyntaxNode function, SourceNames names) => function switch
    {
        LambdaExpressionSyntax => [function],
        MethodDeclarationSyntax method => names.Find(method.Identifier.ValueText).Where(IsMethodArgument),
        LocalFunctionStatementSyntax local => names.Find(local.Identifier.ValueText).Where(IsMethodArgument),
        _ => [],
    };

    private static bool IsMethodArgument(SimpleNameSyntax name) => SourceNames.GetQualified(name).Parent is ArgumentSyntax;

    // A node in a lambda or a local function is skipped, because the compiler moves it to a separate method.
    private static HashSet<MethodName> GetContainingMethods(IEnumerable<SyntaxNode> nodes, SourceNames names) =>
    [
        .. nodes.Select(node => node.Ancestors().FirstOrDefault(IsFunction))
            .OfType<MethodDeclarationSyntax>()
            .Select(names.GetDeclaredMethod)
            .Select(MethodName.From),
    ];

    private static bool IsFunction(SyntaxNode node) => node is MethodDeclarationSyntax or LocalFunctionStatementSyntax or AnonymousFunctionExpressionSyntax;
}
