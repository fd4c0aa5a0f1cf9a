using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Leases;

/// <summary>Specifies how code uses a local variable that holds a lease.</summary>
internal enum LeaseUse
{
    /// <summary>Assigns another value to the variable.</summary>
    Write,

    /// <summary>Only compares the lease with null.</summary>
    NullCheck,

    /// <summary>Reads a property such as the fencing token or the name, or checks for a loss. The lease must still be released.</summary>
    Read,

    /// <summary>Releases the lease, by <c>await using</c> or by a call.</summary>
    Release,

    /// <summary>Passes the lease to other code, which might check or release it.</summary>
    PassToOtherCode,
}

/// <summary>Finds and classifies the uses of a lease.</summary>
internal static class LeaseUses
{
    private static readonly HashSet<string> ReadMembers =
        new(StringComparer.Ordinal) { "Name", "LeaseId", "FencingToken", "Lost", "Parts", "ThrowIfLost" };

    /// <summary>Returns all uses of the variable in the method that contains the operation, including nested functions.</summary>
    public static List<(IOperation Reference, LeaseUse Kind)> FindAll(ILocalSymbol local, IOperation operation)
    {
        var root = operation;
        while (root.Parent is { } parent)
            root = parent;

        var references = root.Descendants()
            .OfType<ILocalReferenceOperation>()
            .Where(reference => SymbolEqualityComparer.Default.Equals(reference.Local, local));
        return [.. references.Select(reference => ((IOperation)reference, Classify(reference)))];
    }

    /// <summary>Determines how the surrounding code uses the value.</summary>
    public static LeaseUse Classify(IOperation value)
    {
        while (value.Parent is IConversionOperation or IParenthesizedOperation)
            value = value.Parent;
        return value.Parent switch
        {
            ISimpleAssignmentOperation assignment when assignment.Target == value => LeaseUse.Write,
            IUsingOperation => LeaseUse.Release,

            // Matches 'await using (lease.ConfigureAwait(false))'.
            IArgumentOperation { Parent: IInvocationOperation { TargetMethod: { Name: "ConfigureAwait", IsExtensionMethod: true } } } => LeaseUse.Release,
            IIsPatternOperation { Pattern: var pattern } when IsOnlyANullCheck(pattern) => LeaseUse.NullCheck,
            IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals } => LeaseUse.NullCheck,
            IInvocationOperation call when call.Instance == value => ClassifyMember(call.TargetMethod.Name),
            IPropertyReferenceOperation property when property.Instance == value => ClassifyMember(property.Property.Name),
            _ => LeaseUse.PassToOtherCode,
        };
    }

    private static LeaseUse ClassifyMember(string name) => name switch
    {
        _ when ReadMembers.Contains(name) => LeaseUse.Read,
        "DisposeAsync" or "ReleaseAsync" => LeaseUse.Release,
        _ => LeaseUse.PassToOtherCode,
    };

    // A pattern such as 'is { } held' assigns the lease to another variable, through which it might be released.
    private static bool IsOnlyANullCheck(IPatternOperation pattern) => pattern switch
    {
        INegatedPatternOperation negated => IsOnlyANullCheck(negated.Pattern),
        IConstantPatternOperation => true,
        ITypePatternOperation => true,
        IRecursivePatternOperation { DeclaredSymbol: null, PropertySubpatterns.IsEmpty: true, DeconstructionSubpatterns.IsEmpty: true } => true,
        _ => false,
    };
}
