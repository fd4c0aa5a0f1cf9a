using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Migrations;

/// <summary>
/// Analyzes how code uses the lock handle that DistributedLock or RedLock.net returns, to determine whether a RedisLocking lease can replace it.
/// </summary>
internal static class OldHandle
{
    /// <summary>
    /// Returns the uses of <c>HandleLostToken</c> and <c>IsAcquired</c>, which must be rewritten when the handle becomes a lease. Returns null if
    /// the code depends on the type of the handle in another way.
    /// </summary>
    public static IReadOnlyList<MemberAccessExpressionSyntax>? FindUsesToRewrite(IInvocationOperation acquire)
    {
        IOperation value = acquire;
        while (value.Parent is IAwaitOperation or IConversionOperation { IsImplicit: true } or IInvocationOperation { TargetMethod.Name: "ConfigureAwait" })
            value = value.Parent;

        return value.Parent switch
        {
            IUsingOperation { IsAsynchronous: true } => [],
            IVariableInitializerOperation { Parent: IVariableDeclaratorOperation variable } when CanChangeType(variable) => FindUsesToRewrite(variable),
            _ => null,
        };
    }

    // A lease can be disposed only asynchronously, and an explicit variable type would still be the old library's type.
    private static bool CanChangeType(IVariableDeclaratorOperation variable)
    {
        var isImplicitlyTyped = variable.Syntax.Parent is VariableDeclarationSyntax { Type.IsVar: true };
        var declarationGroup = variable.Parent?.Parent;
        var isDisposedSynchronously =
            declarationGroup?.Parent is IUsingOperation { IsAsynchronous: false } or IUsingDeclarationOperation { IsAsynchronous: false };
        return isImplicitlyTyped && !isDisposedSynchronously;
    }

    private static List<MemberAccessExpressionSyntax>? FindUsesToRewrite(IVariableDeclaratorOperation variable)
    {
        IOperation root = variable;
        while (root.Parent is { } parent)
            root = parent;

        var members = new List<MemberAccessExpressionSyntax>();
        var references = root.Descendants()
            .OfType<ILocalReferenceOperation>()
            .Where(reference => SymbolEqualityComparer.Default.Equals(reference.Local, variable.Symbol));
        foreach (var use in references)
        {
            if (use.Parent is IPropertyReferenceOperation { Property.Name: "HandleLostToken" or "IsAcquired", Syntax: MemberAccessExpressionSyntax member })
                members.Add(member);
            else if (!WorksWithLease(use))
                return null;
        }

        return members;
    }

    // Null checks and asynchronous disposal work unchanged with a lease.
    private static bool WorksWithLease(IOperation use)
    {
        var parent = use.Parent is IConversionOperation { IsImplicit: true } conversion ? conversion.Parent : use.Parent;
        return parent switch
        {
            IBinaryOperation comparison => comparison.LeftOperand.ConstantValue is { HasValue: true, Value: null }
                || comparison.RightOperand.ConstantValue is { HasValue: true, Value: null },
            IIsPatternOperation { Pattern: IConstantPatternOperation or INegatedPatternOperation { Pattern: IConstantPatternOperation } } => true,
            IInvocationOperation { TargetMethod.Name: "DisposeAsync" } => true,
            IUsingOperation { IsAsynchronous: true } => true,
            _ => false,
        };
    }
}
