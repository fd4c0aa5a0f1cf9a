using Microsoft.CodeAnalysis;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Caches the ASP.NET Core type symbols that define an endpoint's route and its handler's inputs.</summary>
internal sealed class EndpointTypes
{
    private static readonly HashSet<string> MapMethods =
        new(StringComparer.Ordinal) { "Map", "MapGet", "MapPost", "MapPut", "MapDelete", "MapPatch", "MapMethods" };

    private readonly INamedTypeSymbol _routeBuilderExtensions;
    private readonly INamedTypeSymbol? _application;
    private readonly INamedTypeSymbol? _controller;
    private readonly INamedTypeSymbol? _pageModel;
    private readonly INamedTypeSymbol? _routeTemplate;

    private EndpointTypes(Compilation compilation, INamedTypeSymbol routeBuilderExtensions)
    {
        _routeBuilderExtensions = routeBuilderExtensions;
        _application = compilation.GetTypeByMetadataName("Microsoft.AspNetCore.Builder.WebApplication");
        _controller = compilation.GetTypeByMetadataName("Microsoft.AspNetCore.Mvc.ControllerBase");
        _pageModel = compilation.GetTypeByMetadataName("Microsoft.AspNetCore.Mvc.RazorPages.PageModel");
        _routeTemplate = compilation.GetTypeByMetadataName("Microsoft.AspNetCore.Mvc.Routing.IRouteTemplateProvider");
    }

    /// <summary>Looks up the types. Returns null if the project doesn't reference ASP.NET Core routing.</summary>
    public static EndpointTypes? Find(Compilation compilation) =>
        compilation.GetTypeByMetadataName("Microsoft.AspNetCore.Builder.EndpointRouteBuilderExtensions") is { } extensions
            ? new EndpointTypes(compilation, extensions)
            : null;

    /// <summary>Determines whether the method is <c>MapPost(pattern, handler)</c> or a similar method.</summary>
    public bool IsMap(IMethodSymbol method) => MapMethods.Contains(method.Name) && LockingTypes.AreSame(method.ContainingType, _routeBuilderExtensions);

    public bool IsMapGroup(IMethodSymbol method) => method.Name == "MapGroup" && LockingTypes.AreSame(method.ContainingType, _routeBuilderExtensions);

    /// <summary>Determines whether the type is <c>WebApplication</c>. Routes that are mapped directly on it have no prefix.</summary>
    public bool IsApplication(ITypeSymbol? type) => LockingTypes.AreSame(type, _application);

    public bool IsController(INamedTypeSymbol type) => DerivesFrom(type, _controller);

    public bool IsPageModel(INamedTypeSymbol type) => DerivesFrom(type, _pageModel);

    public static bool IsPageHandler(IMethodSymbol method) =>
        method is { MethodKind: MethodKind.Ordinary, DeclaredAccessibility: Accessibility.Public, IsStatic: false, IsGenericMethod: false }
        && IsPageHandlerName(method.Name)
        && !method.GetAttributes().Any(attribute => attribute.AttributeClass?.Name == "NonHandlerAttribute");

    public bool IsRouteTemplate(AttributeData attribute) =>
        attribute.AttributeClass?.AllInterfaces.Any(implemented => LockingTypes.AreSame(implemented, _routeTemplate)) is true;

    /// <summary>Determines whether the attribute is the built-in MVC attribute with the specified name.</summary>
    public static bool IsMvcAttribute(AttributeData attribute, string name) =>
        attribute.AttributeClass is { } type && type.Name == name && type.ContainingNamespace.ToDisplayString() == "Microsoft.AspNetCore.Mvc";

    // ASP.NET Core finds handlers by their names: OnPost, OnPostAsync, OnPostDeleteAsync. OnPageHandlerExecuting and similar methods are filters.
    private static bool IsPageHandlerName(string name)
    {
        const string Prefix = "On";
        var hasPrefix = name.Length > Prefix.Length && name.StartsWith(Prefix, StringComparison.Ordinal) && char.IsUpper(name[Prefix.Length]);
        return hasPrefix && !name.StartsWith("OnPageHandler", StringComparison.Ordinal);
    }

    private static bool DerivesFrom(INamedTypeSymbol type, INamedTypeSymbol? baseType)
    {
        for (var parent = type.BaseType; parent is not null; parent = parent.BaseType)
        {
            if (LockingTypes.AreSame(parent, baseType))
                return true;
        }

        return false;
    }
}
