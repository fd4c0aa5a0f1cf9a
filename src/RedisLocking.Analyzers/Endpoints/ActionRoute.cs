using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Reads the attribute routes of an action and its controller.</summary>
internal static class ActionRoute
{
    /// <summary>
    /// Returns all route templates formatted for a message, and their parameter names. Returns null if the action has no attribute route, or if a custom
    /// attribute defines part of it.
    /// </summary>
    public static EndpointRoute? Find(IMethodSymbol action, INamedTypeSymbol controller, EndpointTypes endpoints)
    {
        var templates = new List<string>();
        for (var declaring = action; declaring is not null; declaring = declaring.OverriddenMethod)
        {
            if (!TryAddTemplates(templates, declaring, endpoints))
                return null;
        }

        for (var declaring = controller; declaring is not null; declaring = declaring.BaseType)
        {
            if (!TryAddTemplates(templates, declaring, endpoints))
                return null;
        }

        // An action without templates uses conventional routing.
        if (templates.Count == 0)
            return null;

        // The diagnostic message adds the outer quotes. The list is reversed so that the controller's templates come first, as in 'orders', '{id}'.
        var text = string.Join("', '", Enumerable.Reverse(templates));
        var parameters = templates.SelectMany(RouteParameters.Parse).ToList();
        return new EndpointRoute(text, parameters);
    }

    // Returns false for a custom attribute, whose template is unknown.
    private static bool TryAddTemplates(List<string> templates, ISymbol declaring, EndpointTypes endpoints)
    {
        foreach (var attribute in declaring.GetAttributes())
        {
            if (!endpoints.IsRouteTemplate(attribute))
                continue;
            if (attribute.AttributeClass?.ContainingNamespace.ToDisplayString() != "Microsoft.AspNetCore.Mvc")
                return false;
            var template = attribute.AttributeClass.Name == "AcceptVerbsAttribute"
                ? attribute.NamedArguments.FirstOrDefault(argument => argument.Key == "Route").Value.Value
                : attribute.ConstructorArguments.FirstOrDefault().Value;
            if (template is string text)
                templates.Add(text);
        }

        return true;
    }
}
