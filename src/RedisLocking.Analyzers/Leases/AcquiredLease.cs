using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Leases;

/// <summary>Describes how the code around a call to <c>AcquireAsync</c> or <c>TryAcquireAsync</c> uses the returned lease.</summary>
internal readonly struct AcquiredLease
{
    // These members return the task or its result in another form.
    private static readonly HashSet<string> PassThroughMembers =
        new(StringComparer.Ordinal) { "ConfigureAwait", "AsTask", "Preserve", "WaitAsync", "GetAwaiter", "GetResult", "Result" };

    private AcquiredLease(IOperation value)
    {
        Value = value;
        Parent = value.Parent;
    }

    /// <summary>Gets the outermost expression that still represents the lease, such as <c>await mutex.AcquireAsync(wait)</c>.</summary>
    public IOperation Value { get; }

    public IOperation? Parent { get; }

    /// <summary>Gets a value indicating whether the lease is discarded and can never be released, as in <c>await mutex.AcquireAsync(wait);</c>.</summary>
    public bool IsDiscarded =>
        Parent is IExpressionStatementOperation
        || Parent is ISimpleAssignmentOperation { Target: IDiscardOperation };

    /// <summary>Gets the local variable to which the lease is assigned, or null if it's used in another way.</summary>
    public ILocalSymbol? Local => Parent switch
    {
        IVariableInitializerOperation { Parent: IVariableDeclaratorOperation declarator } => declarator.Symbol,
        ISimpleAssignmentOperation { Target: ILocalReferenceOperation local, Parent: IExpressionStatementOperation } assignment
            when assignment.Value == Value => local.Local,
        _ => null,
    };

    /// <summary>Gets a value indicating whether the lease is the resource of <c>await using (await …)</c>, without a local variable.</summary>
    public bool IsUsingResource => Parent is IUsingOperation;

    public static AcquiredLease From(IInvocationOperation acquire)
    {
        IOperation value = acquire;
        while (value.Parent is { } parent && PassesLeaseThrough(parent, value))
            value = parent;
        return new AcquiredLease(value);
    }

    private static bool PassesLeaseThrough(IOperation parent, IOperation value) => parent switch
    {
        IAwaitOperation or IParenthesizedOperation => true,
        IConversionOperation { IsImplicit: true } => true,
        IInvocationOperation call => call.Instance == value && PassThroughMembers.Contains(call.TargetMethod.Name),
        IPropertyReferenceOperation property => property.Instance == value && PassThroughMembers.Contains(property.Property.Name),
        _ => false,
    };
}
