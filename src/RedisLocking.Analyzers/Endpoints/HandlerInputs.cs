using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Describes the values that a handler reads from a request, according to its parameters.</summary>
internal sealed class HandlerInputs
{
    // A handler with a parameter of one of these types can read any part of the request.
    private static readonly HashSet<string> RawRequestTypes =
        new(StringComparer.Ordinal) { "HttpContext", "HttpRequest", "HttpResponse", "Stream", "PipeReader" };

    private static readonly HashSet<string> NonInputTypes = new(StringComparer.Ordinal) { "CancellationToken", "ClaimsPrincipal" };

    private readonly List<string> _names = [];
    private readonly List<IParameterSymbol> _bodies = [];

    public HandlerInputs(IMethodSymbol handler, bool isAction)
    {
        foreach (var parameter in handler.Parameters)
            Add(parameter, isAction);
    }

    /// <summary>Gets a value indicating whether the handler might read values other than the ones that its parameters declare.</summary>
    public bool HasUnknownInputs { get; private set; }

    /// <summary>Gets the names of the parameters that are bound from the route or the query string.</summary>
    public IReadOnlyCollection<string> Names => _names;

    /// <summary>
    /// Gets the parameters to which the body might be deserialized. A complex parameter of an action is included only if it has <c>[FromBody]</c>.
    /// Without a <c>[From…]</c> attribute, it sets <see cref="HasUnknownInputs"/> instead.
    /// </summary>
    public IReadOnlyCollection<IParameterSymbol> Bodies => _bodies;

    /// <summary>Determines whether ASP.NET Core can parse the type from the strings in a route or a query string.</summary>
    public static bool IsSimple(ITypeSymbol type) => type switch
    {
        IArrayTypeSymbol array => IsSimple(array.ElementType),
        INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T, TypeArguments: [var value] } => IsSimple(value),
        { TypeKind: TypeKind.Enum } => true,
        { SpecialType: not (SpecialType.None or SpecialType.System_Object) } => true,
        { Name: "Uri" or "StringValues" } => true,
        _ => HasStaticMethod(type, "TryParse") || type.AllInterfaces.Any(implemented => implemented.Name == "IParsable"),
    };

    public bool MightRead(string name) => HasUnknownInputs || _names.Contains(name, StringComparer.OrdinalIgnoreCase);

    private void Add(IParameterSymbol parameter, bool isAction)
    {
        var type = parameter.Type;
        var source = parameter.GetAttributes()
            .FirstOrDefault(attribute => attribute.AttributeClass?.Name.StartsWith("From", StringComparison.Ordinal) is true);
        switch (source?.AttributeClass?.Name)
        {
            case "FromServicesAttribute" or "FromKeyedServicesAttribute" or "FromHeaderAttribute" or "FromFormAttribute":
                return;
            case "FromBodyAttribute" when type is INamedTypeSymbol:
                _bodies.Add(parameter);
                return;
            case "FromRouteAttribute" or "FromQueryAttribute" when IsSimple(type):
                var explicitName = source.NamedArguments.FirstOrDefault(argument => argument.Key == "Name").Value.Value as string;
                _names.Add(explicitName ?? parameter.Name);
                return;
            case not null: // Any other [From…] attribute, or one of the above on a type whose values aren't known.
                HasUnknownInputs = true;
                return;
        }

        AddByType(parameter, isAction);
    }

    // Infers the source of a parameter that has no [From…] attribute.
    private void AddByType(IParameterSymbol parameter, bool isAction)
    {
        var type = parameter.Type;
        var hasAsParameters = parameter.GetAttributes().Any(attribute => attribute.AttributeClass?.Name == "AsParametersAttribute");
        if (IsSimple(type))
        {
            _names.Add(parameter.Name);
            return;
        }

        if (hasAsParameters || RawRequestTypes.Contains(type.Name) || HasCustomBinding(type))
        {
            HasUnknownInputs = true;
            return;
        }

        // A parameter of an interface type is assumed to be a service.
        if (type.TypeKind == TypeKind.Interface || NonInputTypes.Contains(type.Name))
            return;

        if (isAction || type is not INamedTypeSymbol)
            HasUnknownInputs = true; // A model binder can fill it from any source.
        else
            _bodies.Add(parameter);
    }

    private static bool HasCustomBinding(ITypeSymbol type) =>
        type.TypeKind is TypeKind.TypeParameter or TypeKind.Error or TypeKind.Dynamic
        || HasStaticMethod(type, "BindAsync")
        || type.AllInterfaces.Any(implemented => implemented.Name == "IBindableFromHttpContext");

    private static bool HasStaticMethod(ITypeSymbol type, string name)
    {
        for (var declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            if (declaring.GetMembers(name).Any(member => member is IMethodSymbol { IsStatic: true }))
                return true;
        }

        return false;
    }
}
