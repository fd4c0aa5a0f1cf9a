using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Leases;

/// <summary>Recognizes locks that are created from a session within the same method. Closing the session releases their leases.</summary>
internal static class SessionLock
{
    /// <summary>
    /// Determines whether the acquired lock comes from <c>session.Mutex(…)</c> or <c>session.AllOf(…)</c>, either directly or through a local
    /// variable that is assigned nothing else.
    /// </summary>
    public static bool IsTargetOf(IInvocationOperation acquire, LockingTypes types)
    {
        // For an extension method, the lock is the first argument.
        var lockExpression = acquire.Instance ?? acquire.Arguments.FirstOrDefault()?.Value;
        if (Unwrap(lockExpression) is not ILocalReferenceOperation reference)
            return CreatesSessionLock(lockExpression, types);

        var values = GetAssignedValues(reference);
        return values.Count > 0 && values.All(value => CreatesSessionLock(value, types));
    }

    private static bool CreatesSessionLock(IOperation? value, LockingTypes types) =>
        Unwrap(value) is IInvocationOperation creation && types.IsSessionLock(creation.TargetMethod);

    private static List<IOperation> GetAssignedValues(ILocalReferenceOperation reference)
    {
        var local = reference.Local;
        IOperation root = reference;
        while (root.Parent is { } parent)
            root = parent;

        var initialValues = root.Descendants()
            .OfType<IVariableDeclaratorOperation>()
            .Where(declarator => LockingTypes.AreSame(declarator.Symbol, local) && declarator.Initializer is not null)
            .Select(declarator => declarator.Initializer!.Value);
        var laterValues = root.Descendants()
            .OfType<ISimpleAssignmentOperation>()
            .Where(assignment => assignment.Target is ILocalReferenceOperation target && LockingTypes.AreSame(target.Local, local))
            .Select(assignment => assignment.Value);
        return [.. initialValues, .. laterValues];
    }

    private static IOperation? Unwrap(IOperation? value)
    {
        while (value is IConversionOperation { IsImplicit: true } or IParenthesizedOperation)
            value = value is IConversionOperation conversion ? conversion.Operand : ((IParenthesizedOperation)value).Operand;
        return value;
    }
}
