using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RedisLocking.Unions;

/// <summary>
/// Recognizes C# union types, and replaces a union with its case. It follows the rules of the compiler, so it also supports a handwritten type with
/// <see cref="UnionAttribute"/>, which doesn't have to implement <see cref="IUnion"/>.
/// </summary>
internal static class UnionTypes
{
    private const string TrimmingJustification =
        "A union declaration is unwrapped through IUnion. If the members of a union were trimmed, it has no known cases, and the callers reject it.";

    // A handwritten union can declare its members in a nested interface with this name.
    private const string MemberProviderName = "IUnionMembers";

    // The value is null for a type that isn't a union. The keys are weak, so that the assembly of a plugin can be unloaded.
    private static readonly ConditionalWeakTable<Type, Func<object, object?>?> CaseReaders = [];

    // The attribute is matched by name, because a library for an earlier version of .NET declares its own copy.
    public static bool IsUnion(Type type) =>
        type.CustomAttributes.Any(static attribute => attribute.AttributeType.FullName == typeof(UnionAttribute).FullName);

    /// <summary>
    /// Returns the distinct types that a value of <paramref name="type"/> represents, without <see cref="Nullable"/>. These are the cases of a union and of
    /// its nested unions, or otherwise the type itself. The result is empty if the cases were trimmed.
    /// </summary>
    /// <param name="type">Any type.</param>
    /// <param name="stopAt">Selects the unions that are returned instead of their cases.</param>
    public static IReadOnlyList<Type> GetCases(Type type, Func<Type, bool>? stopAt = null)
    {
        List<Type> cases = [];
        HashSet<Type> visited = [];
        Add(type);
        return cases;

        void Add(Type declared)
        {
            var candidate = Nullable.GetUnderlyingType(declared) ?? declared;
            if (!visited.Add(candidate))
                return;

            if (!IsUnion(candidate) || stopAt?.Invoke(candidate) is true)
            {
                cases.Add(candidate);
                return;
            }

            foreach (var declaredCase in GetDeclaredCases(candidate))
                Add(declaredCase);
        }
    }

    /// <summary>Returns the case of a union and of its nested unions, or null if it has none. Any other value is returned unchanged.</summary>
    /// <param name="value">Any value.</param>
    /// <param name="stopAt">Selects the unions that are returned instead of their case.</param>
    public static object? Unwrap(object? value, Func<Type, bool>? stopAt = null)
    {
        while (value is not null && CaseReaders.GetOrAdd(value.GetType(), FindCaseReader) is { } readCase)
        {
            if (stopAt?.Invoke(value.GetType()) is true)
                break;

            // The cases of a union class can be its subclasses, which return themselves.
            var unionCase = readCase(value);
            if (ReferenceEquals(unionCase, value))
                break;

            value = unionCase;
        }

        return value;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmingJustification)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static IEnumerable<Type> GetDeclaredCases(Type union)
    {
        IEnumerable<MethodBase> creators = union.GetConstructors();
        if (FindMemberProvider(union) is { } provider)
            creators = provider.GetMethods(BindingFlags.Public | BindingFlags.Static).Where(static method => method.Name == "Create");

        return creators
            .Select(static creator => creator.GetParameters())
            .Where(static parameters => parameters.Length == 1)
            .Select(static parameters => parameters[0].ParameterType)
            .Select(static parameterType => parameterType.IsByRef ? parameterType.GetElementType()! : parameterType);
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmingJustification)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    private static Func<object, object?>? FindCaseReader(Type type)
    {
        if (!IsUnion(type))
            return type.BaseType is null ? null : FindCaseReader(type.BaseType);
        if (type.IsAssignableTo(typeof(IUnion)))
            return static union => ((IUnion)union).Value;

        var property = (FindMemberProvider(type) ?? type).GetProperty(nameof(IUnion.Value));
        return property is null ? null : property.GetValue;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = TrimmingJustification)]
    private static Type? FindMemberProvider(Type union)
    {
        var definition = union.IsGenericType ? union.GetGenericTypeDefinition() : union;
        return union.GetInterfaces().FirstOrDefault(candidate => candidate.Name == MemberProviderName && candidate.DeclaringType == definition);
    }
}
