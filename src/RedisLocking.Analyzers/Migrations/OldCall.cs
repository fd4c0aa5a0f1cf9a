using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Migrations;

/// <summary>Represents a call that acquires a lock through DistributedLock's or RedLock.net's interfaces, and its RedisLocking equivalent.</summary>
internal sealed class OldCall
{
    // In provider.CreateLock(name).AcquireAsync(), these are two calls. In provider.AcquireLockAsync(name), they're the same call.
    private readonly IInvocationOperation _acquire;
    private readonly IInvocationOperation _create;

    private OldCall(IInvocationOperation acquire, IInvocationOperation create, string providerMethodName, bool throwsOnConflict)
    {
        _acquire = acquire;
        _create = create;
        ProviderMethodName = providerMethodName;
        ThrowsOnConflict = throwsOnConflict;
    }

    /// <summary>Gets the equivalent <c>ILockProvider</c> method: <c>Mutex</c>, <c>ReadLock</c>, <c>WriteLock</c> or <c>Semaphore</c>.</summary>
    public string ProviderMethodName { get; }

    /// <summary>
    /// Gets a value indicating whether the call throws if another caller holds the lock. Otherwise, it returns null or a lock that isn't acquired.
    /// </summary>
    public bool ThrowsOnConflict { get; }

    public bool IsRedLock => _acquire.TargetMethod.Name == "CreateLockAsync";

    public ExpressionSyntax Name => FindArgument(IsRedLock ? "resource" : "name")!;

    public ExpressionSyntax? Permits => FindArgument("maxCount");

    public ExpressionSyntax? Expiry => FindArgument("expiryTime");

    public ExpressionSyntax? Wait => FindArgument("timeout") ?? FindArgument("waitTime");

    public ExpressionSyntax? CancellationToken => FindArgument("cancellationToken");

    /// <summary>
    /// Gets a value indicating whether an argument, such as the timeout or the cancellation token, is nullable. RedisLocking doesn't accept those
    /// types.
    /// </summary>
    public bool HasNullableArgument => _acquire.Arguments.Any(argument => argument.ArgumentKind == ArgumentKind.Explicit && IsNullable(argument.Value));

    /// <summary>Analyzes a call. Returns null if it doesn't belong to one of the two libraries, or has no single-expression equivalent.</summary>
    public static OldCall? From(IInvocationOperation acquire) => acquire.TargetMethod.ContainingNamespace.ToDisplayString() switch
    {
        "Medallion.Threading" => FromDistributedLock(acquire),
        "RedLockNet" when acquire.TargetMethod.Name == "CreateLockAsync" => new OldCall(acquire, acquire, "Mutex", throwsOnConflict: false),
        _ => null,
    };

    private static OldCall? FromDistributedLock(IInvocationOperation acquire)
    {
        var create = acquire.TargetMethod.IsExtensionMethod ? acquire : acquire.Instance as IInvocationOperation;
        var throwsOnConflict = acquire.TargetMethod.Name.StartsWith("Acquire", StringComparison.Ordinal);
        if (create is null || create.TargetMethod.Parameters.All(parameter => parameter.Name != "name"))
            return null;

        // The method is named AcquireAsync on a lock object, and AcquireLockAsync on a provider.
        return (acquire.TargetMethod.Name.Replace("Try", ""), create.TargetMethod.Name) switch
        {
            ("AcquireLockAsync", _) or ("AcquireAsync", "CreateLock") => new OldCall(acquire, create, "Mutex", throwsOnConflict),
            ("AcquireReadLockAsync", _) => new OldCall(acquire, create, "ReadLock", throwsOnConflict),
            ("AcquireWriteLockAsync", _) => new OldCall(acquire, create, "WriteLock", throwsOnConflict),
            ("AcquireSemaphoreAsync", _) or ("AcquireAsync", "CreateSemaphore") => new OldCall(acquire, create, "Semaphore", throwsOnConflict),
            _ => null,
        };
    }

    // The null literal has no type.
    private static bool IsNullable(IOperation value) =>
        UnwrapConversion(value).Type is null or { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T };

    private static IOperation UnwrapConversion(IOperation value) =>
        value is IConversionOperation { IsImplicit: true } conversion ? conversion.Operand : value;

    private ExpressionSyntax? FindArgument(string parameter)
    {
        var match = _acquire.Arguments
            .Concat(_create.Arguments)
            .FirstOrDefault(argument => argument.Parameter?.Name == parameter && argument.ArgumentKind == ArgumentKind.Explicit);
        return (match?.Syntax as ArgumentSyntax)?.Expression;
    }
}
