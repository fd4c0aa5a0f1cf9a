using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Projects;

/// <summary>Replaces a union with its cases, as <c>UnionTypes</c> in RedisLocking.Abstractions does at run time.</summary>
internal static class UnionCases
{
    /// <summary>Returns the cases of a union and of its nested unions, or otherwise the type itself. The types aren't <see cref="Nullable"/>.</summary>
    /// <param name="type">Any type.</param>
    /// <param name="stopAt">Selects the unions that are returned instead of their cases.</param>
    public static IReadOnlyList<ITypeSymbol> GetCases(this ITypeSymbol type, Func<ITypeSymbol, bool>? stopAt = null)
    {
        List<ITypeSymbol> cases = [];
        var visited = new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default);
        Add(type);
        return cases;

        void Add(ITypeSymbol declared)
        {
            var candidate = declared.UnwrapNullable();
            if (!visited.Add(candidate))
                return;

            if (!candidate.IsUnion || stopAt?.Invoke(candidate) is true)
            {
                cases.Add(candidate);
                return;
            }

            foreach (var declaredCase in candidate.UnionCaseTypes)
                Add(declaredCase);
        }
    }

    /// <summary>Returns the cases whose locks a message uses if it's a union without a lock, or otherwise the type itself.</summary>
    public static IEnumerable<INamedTypeSymbol> GetMessageCases(this ITypeSymbol type) => type.GetCases(stopAt: HasOwnLock).OfType<INamedTypeSymbol>();

    public static bool HasOwnLock(this ITypeSymbol type) =>
        type is INamedTypeSymbol named && (named.Is("RedisLocking.ILockedMessage") || named.InheritsAttribute("RedisLocking.LockedAttribute"));

    public static ITypeSymbol UnwrapNullable(this ITypeSymbol type) =>
        type is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T, TypeArguments: [var value] } ? value : type;
}
