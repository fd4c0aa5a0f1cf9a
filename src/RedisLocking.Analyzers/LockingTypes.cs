using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers;

/// <summary>Caches the RedisLocking type symbols of a compilation, and recognizes their attributes and methods.</summary>
internal sealed class LockingTypes
{
    private readonly INamedTypeSymbol _locked;
    private readonly INamedTypeSymbol _template;
    private readonly INamedTypeSymbol _lock;
    private readonly INamedTypeSymbol _lockExtensions;
    private readonly INamedTypeSymbol _lease;
    private readonly INamedTypeSymbol? _session;
    private readonly INamedTypeSymbol? _endpointExtensions;
    private readonly INamedTypeSymbol? _disableLocking;
    private readonly INamedTypeSymbol? _idempotent;
    private readonly INamedTypeSymbol? _idempotencyExtensions;
    private readonly INamedTypeSymbol? _readsAttributes;

    private LockingTypes(Compilation compilation, INamedTypeSymbol locked)
    {
        _locked = locked;
        _template = compilation.GetTypeByMetadataName("RedisLocking.LockTemplate")!;
        _lock = compilation.GetTypeByMetadataName("RedisLocking.IDistributedLock")!;
        _lockExtensions = compilation.GetTypeByMetadataName("RedisLocking.DistributedLockExtensions")!;
        _lease = compilation.GetTypeByMetadataName("RedisLocking.ILockLease")!;
        _session = compilation.GetTypeByMetadataName("RedisLocking.ILockSession");
        _endpointExtensions = compilation.GetTypeByMetadataName("Microsoft.AspNetCore.Builder.LockingEndpointConventionBuilderExtensions");
        _disableLocking = compilation.GetTypeByMetadataName("RedisLocking.DisableLockingAttribute");
        _idempotent = compilation.GetTypeByMetadataName("RedisLocking.IdempotentAttribute");
        _idempotencyExtensions = compilation.GetTypeByMetadataName("Microsoft.AspNetCore.Builder.IdempotencyEndpointConventionBuilderExtensions");
        _readsAttributes = compilation.GetTypeByMetadataName("RedisLocking.ReadsLockAttributesAttribute");
    }

    /// <summary>Looks up the types. Returns null if the project doesn't reference RedisLocking, so that there is nothing to analyze.</summary>
    public static LockingTypes? Find(Compilation compilation) =>
        compilation.GetTypeByMetadataName("RedisLocking.LockedAttribute") is { } locked ? new LockingTypes(compilation, locked) : null;

    public bool IsLocked(ITypeSymbol? type) => AreSame(type, _locked);

    public bool IsDisableLocking(ITypeSymbol? type) => AreSame(type, _disableLocking);

    public bool IsIdempotent(ITypeSymbol? type) => AreSame(type, _idempotent);

    /// <summary>Returns the argument of each <c>[assembly: ReadsLockAttributes(…)]</c> in the assembly.</summary>
    public IEnumerable<AttributePlaces> GetDeclaredPlaces(IAssemblySymbol assembly) =>
        assembly.GetAttributes()
            .Where(attribute => AreSame(attribute.AttributeClass, _readsAttributes))
            .Select(attribute => attribute.ConstructorArguments is [{ Value: int places }] ? (AttributePlaces)places : AttributePlaces.None);

    /// <summary>Returns the <c>[Locked]</c> attribute that is applied directly to the symbol, or null.</summary>
    public AttributeData? FindLockedAttribute(ISymbol? symbol) => symbol?.GetAttributes().FirstOrDefault(attribute => IsLocked(attribute.AttributeClass));

    /// <summary>Returns the <c>[Idempotent]</c> attribute that is applied directly to the symbol, or null.</summary>
    public AttributeData? FindIdempotentAttribute(ISymbol? symbol) =>
        symbol?.GetAttributes().FirstOrDefault(attribute => IsIdempotent(attribute.AttributeClass));

    /// <summary>Determines whether a GET or HEAD request acquires the lock, according to the attribute's <c>Methods</c> property.</summary>
    public static bool AppliesToGet(AttributeData locked) => AppliesTo(locked, "GET");

    /// <summary>Determines whether a request with the HTTP method acquires the lock, according to the attribute's <c>Methods</c> property.</summary>
    public static bool AppliesTo(AttributeData locked, string httpMethod)
    {
        var methods = locked.NamedArguments.FirstOrDefault(argument => argument.Key == "Methods").Value;
        var locksAllMethods = methods is not { Kind: TypedConstantKind.Array, IsNull: false };
        return locksAllMethods || methods.Values.Any(method => Matches(method.Value as string));

        bool Matches(string? listed) => IsGetOrHead(httpMethod) ? IsGetOrHead(listed) : httpMethod.Equals(listed, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Determines whether a constant is the name of the GET or HEAD method.</summary>
    public static bool IsGetOrHead(object? constant) => constant is string name && name.ToUpperInvariant() is "GET" or "HEAD";

    public bool IsLease(ITypeSymbol? type) =>
        type is not null && (AreSame(type, _lease) || type.AllInterfaces.Any(implemented => AreSame(implemented, _lease)));

    /// <summary>Determines whether the method returns a task, or another generic type, whose type argument is a lease.</summary>
    public bool ReturnsLease(IMethodSymbol method) => method.ReturnType is INamedTypeSymbol { TypeArguments: [var result] } && IsLease(result);

    public bool IsTemplateParse(IMethodSymbol method) => method.Name == "Parse" && AreSame(method.ContainingType, _template);

    public bool IsRequireLock(IMethodSymbol method) => method.Name == "RequireLock" && AreSame(method.ContainingType, _endpointExtensions);

    public bool IsRequireIdempotency(IMethodSymbol method) => method.Name == "RequireIdempotency" && IsIdempotencyConvention(method);

    /// <summary>Determines whether the method is <c>RequireIdempotency</c> or <c>DisableIdempotency</c>.</summary>
    public bool IsIdempotencyConvention(IMethodSymbol method) => AreSame(method.ContainingType, _idempotencyExtensions);

    public bool IsDisableLocking(IMethodSymbol method) => method.Name == "DisableLocking" && AreSame(method.ContainingType, _endpointExtensions);

    /// <summary>Determines whether the method is <c>AcquireAsync</c> or <c>TryAcquireAsync</c> of any lock.</summary>
    public bool IsAcquire(IMethodSymbol method) =>
        method.Name is "AcquireAsync" or "TryAcquireAsync" && IsLockMethod(method) && ReturnsLease(method);

    /// <summary>Determines whether the method is a session's <c>Mutex</c> or <c>AllOf</c>. A session releases its leases when it's closed.</summary>
    public bool IsSessionLock(IMethodSymbol method) =>
        method.Name is "Mutex" or "AllOf"
        && (AreSame(method.ContainingType, _session) || method.ContainingType.AllInterfaces.Any(implemented => AreSame(implemented, _session)));

    /// <summary>Determines whether the method is <c>RunAsync</c> or <c>TryRunAsync</c>, which acquire and release the lock themselves.</summary>
    public bool IsRun(IMethodSymbol method) => method.Name is "RunAsync" or "TryRunAsync" && IsLockMethod(method);

    /// <summary>Determines whether both symbols are non-null and have the same definition, ignoring type arguments.</summary>
    public static bool AreSame(ISymbol? first, ISymbol? second) =>
        SymbolEqualityComparer.Default.Equals(first?.OriginalDefinition, second?.OriginalDefinition) && second is not null;

    private bool IsLockMethod(IMethodSymbol method) =>
        AreSame(method.ContainingType, _lock)
        || AreSame(method.ContainingType, _lockExtensions)
        || method.ContainingType.AllInterfaces.Any(implemented => AreSame(implemented, _lock));
}
