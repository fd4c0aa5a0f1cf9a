using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;
using RedisLocking.Analyzers.Templates;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Represents an endpoint that <c>MapPost</c> or a similar method creates, as far as it can be determined from the source code.</summary>
internal sealed class MappedEndpoint(IInvocationOperation map, LockingTypes types, EndpointTypes endpoints)
{
    public string MapMethodName => map.TargetMethod.Name;

    /// <summary>Gets the lambda, local function or method that handles requests, or null if it's unknown.</summary>
    public IMethodSymbol? Handler { get; } = FindHandler(map);

    /// <summary>Returns the route pattern including its group prefixes, or null if any part of it is unknown.</summary>
    public string? FindRoute()
    {
        if (FindArgument(map, "pattern") is not { ConstantValue: { HasValue: true, Value: string pattern } })
            return null;

        var prefix = FindPrefix(map.Arguments[0].Value);
        return prefix is null ? null : $"{prefix.TrimEnd('/')}/{pattern.TrimStart('/')}";
    }

    /// <summary>Returns the effective lock, or null if there is none. Chained conventions take precedence over the handler's attributes.</summary>
    public EndpointLock? FindLock(CancellationToken cancellationToken)
    {
        var convention = FindLastConvention(method => types.IsRequireLock(method) || types.IsDisableLocking(method));
        if (convention is not null)
            return types.IsRequireLock(convention.TargetMethod) ? ReadRequireLock(convention) : null;

        if (types.FindLockedAttribute(Handler) is not { } locked)
            return null;
        var isLockingDisabled = Handler!.GetAttributes().Any(attribute => types.IsDisableLocking(attribute.AttributeClass));
        if (isLockingDisabled)
            return null;

        // If the attribute is in another file, diagnostics are reported on the handler argument instead.
        var handler = GetHandlerSyntax();
        var attribute = locked.ApplicationSyntaxReference?.GetSyntax(cancellationToken);
        var reportedNode = attribute?.SyntaxTree == handler.SyntaxTree ? attribute : handler;
        var templates = TemplateLiteral.FindAll(locked, handler.GetLocation(), cancellationToken);
        return new EndpointLock(reportedNode.GetLocation(), [.. templates], LockingTypes.AppliesToGet(locked));
    }

    /// <summary>Returns the effective idempotency <c>Key</c> template, if a chained convention or the handler specifies one.</summary>
    public IEnumerable<TemplateLiteral> FindIdempotencyKey(CancellationToken cancellationToken)
    {
        if (FindLastConvention(types.IsIdempotencyConvention) is { } convention)
        {
            return convention.Arguments
                .Skip(1) // The first argument of the extension method is the endpoint builder.
                .SelectMany(argument => argument.Descendants())
                .SelectMany(TemplateLiteral.FindIdempotencyKey);
        }

        var attribute = types.FindIdempotentAttribute(Handler);
        var location = GetHandlerSyntax().GetLocation();
        return TemplateLiteral.FindInNamedArgument(attribute, "Key", location, cancellationToken);
    }

    private SyntaxNode GetHandlerSyntax() => (FindArgument(map, "handler") ?? map).Syntax;

    // The last convention in a chain takes precedence, as in MapPost(…).RequireLock(…).DisableLocking().
    private IInvocationOperation? FindLastConvention(Func<IMethodSymbol, bool> predicate)
    {
        IInvocationOperation? lastConvention = null;
        IOperation value = map;
        while (true)
        {
            switch (value.Parent)
            {
                case IConversionOperation conversion:
                    value = conversion;
                    break;
                case IArgumentOperation { Parameter.Ordinal: 0, Parent: IInvocationOperation { TargetMethod.IsExtensionMethod: true } call }:
                    if (predicate(call.TargetMethod))
                        lastConvention = call;
                    value = call;
                    break;
                default:
                    return lastConvention;
            }
        }
    }

    private EndpointLock ReadRequireLock(IInvocationOperation convention)
    {
        var creation = FindArgument(convention, "locked") as IObjectCreationOperation;
        var arguments = creation is not null && types.IsLocked(creation.Type) ? creation.Arguments : convention.Arguments;
        return new EndpointLock(GetNameSyntax(convention).GetLocation(), [.. TemplateLiteral.FindAll(arguments)], AppliesToGet(creation?.Initializer));
    }

    // Examines the initializer in RequireLock(new LockedAttribute(…) { Methods = […] }). Without Methods, all HTTP methods acquire the lock.
    private static bool AppliesToGet(IObjectOrCollectionInitializerOperation? initializer)
    {
        var methods = initializer?.Initializers
            .OfType<ISimpleAssignmentOperation>()
            .FirstOrDefault(assignment => assignment.Target is IPropertyReferenceOperation { Property.Name: "Methods" });
        return methods is null || ArrayElements.From(methods.Value).Any(MightBeGetOrHead);
    }

    // The fields of HttpMethods aren't constants, but each has the name of its HTTP method.
    private static bool MightBeGetOrHead(IOperation method)
    {
        var name = method is IFieldReferenceOperation { Field: { ContainingType.Name: "HttpMethods" } field } ? field.Name : method.ConstantValue.Value;
        return name is null || LockingTypes.IsGetOrHead(name);
    }

    // Follows a route builder back to the WebApplication, through groups, chained conventions and local variables. For example, the prefix of
    // app.MapGroup("/orders").RequireAuthorization() is "/orders". Returns null if the builder has any other origin.
    private string? FindPrefix(IOperation builder)
    {
        while (builder is IConversionOperation conversion)
            builder = conversion.Operand;
        if (endpoints.IsApplication(builder.Type))
            return "";

        return builder switch
        {
            IInvocationOperation group when endpoints.IsMapGroup(group.TargetMethod) => GetGroupPrefix(group),
            IInvocationOperation { TargetMethod.IsExtensionMethod: true } convention
                when LockingTypes.AreSame(convention.Type, convention.Arguments[0].Value.Type) => FindPrefix(convention.Arguments[0].Value),
            ILocalReferenceOperation local => FindInitialValue(local) is { } value ? FindPrefix(value) : null,
            _ => null,
        };
    }

    private string? GetGroupPrefix(IInvocationOperation group)
    {
        if (FindArgument(group, "prefix") is not { ConstantValue: { HasValue: true, Value: string prefix } })
            return null;

        var outerPrefix = FindPrefix(group.Arguments[0].Value);
        return outerPrefix is null ? null : $"{outerPrefix.TrimEnd('/')}/{prefix.Trim('/')}";
    }

    // Returns the initial value of a local variable, or null if the variable is assigned again.
    private static IOperation? FindInitialValue(ILocalReferenceOperation reference)
    {
        IOperation root = reference;
        while (root.Parent is { } parent)
            root = parent;

        IOperation? initial = null;
        foreach (var operation in root.Descendants())
        {
            if (operation is IVariableDeclaratorOperation declarator && IsSameLocal(declarator.Symbol))
                initial = declarator.GetVariableInitializer()?.Value;
            else if (operation is IAssignmentOperation { Target: ILocalReferenceOperation written } && IsSameLocal(written.Local))
                return null;
        }

        return initial;

        bool IsSameLocal(ILocalSymbol local) => SymbolEqualityComparer.Default.Equals(local, reference.Local);
    }

    private static IMethodSymbol? FindHandler(IInvocationOperation map)
    {
        var value = FindArgument(map, "handler") ?? FindArgument(map, "requestDelegate");
        while (value is IDelegateCreationOperation creation)
            value = creation.Target;
        return value switch
        {
            IAnonymousFunctionOperation function => function.Symbol,
            IMethodReferenceOperation reference => reference.Method,
            _ => null,
        };
    }

    private static IOperation? FindArgument(IInvocationOperation call, string name)
    {
        var value = call.Arguments.FirstOrDefault(argument => argument.Parameter?.Name == name)?.Value;
        while (value is IConversionOperation conversion)
            value = conversion.Operand;
        return value;
    }

    private static SyntaxNode GetNameSyntax(IInvocationOperation call) =>
        call.Syntax is InvocationExpressionSyntax { Expression: MemberAccessExpressionSyntax member } ? member.Name : call.Syntax;
}
