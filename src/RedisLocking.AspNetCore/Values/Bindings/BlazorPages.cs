using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Recognizes Blazor pages by the names of public types.</summary>
/// <remarks>A reference to any type of Microsoft.AspNetCore.Components.Endpoints makes every trimmed application publish with warning IL2101.</remarks>
internal static class BlazorPages
{
    private const string TrimmingJustification = "Blazor's server-side rendering cannot be trimmed.";
    private const string MetadataTypeName = "Microsoft.AspNetCore.Components.Endpoints.ComponentTypeMetadata";
    private const string RenderModeProviderTypeName = "Microsoft.AspNetCore.Components.Endpoints.Infrastructure.RenderModeEndpointProvider";
    private const string ExclusionAttributeName = "Microsoft.AspNetCore.Components.ExcludeFromInteractiveRoutingAttribute";

    public static bool IsMetadata(object metadata) => metadata.GetType().FullName == MetadataTypeName;

    /// <summary>Gets the component from an object for which <see cref="IsMetadata"/> is true.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = TrimmingJustification)]
    public static Type GetComponent(object metadata) => (Type)metadata.GetType().GetProperty("Type")!.GetValue(metadata)!;

    /// <summary>Returns the component of a page, or null for any other endpoint.</summary>
    public static Type? FindComponent(Endpoint endpoint) => endpoint.Metadata.LastOrDefault(IsMetadata) is { } metadata ? GetComponent(metadata) : null;

    /// <summary>Determines whether the application that contains the page has registered an interactive render mode.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = TrimmingJustification)]
    public static bool HasRenderMode(IServiceProvider services, Endpoint page)
    {
        var blazor = page.Metadata.Last(IsMetadata).GetType().Assembly;
        return services.GetService(blazor.GetType(RenderModeProviderTypeName, throwOnError: true)!) is not null;
    }

    public static bool IsExcludedFromInteractiveRouting(Type component) =>
        Array.Exists(component.GetCustomAttributes(inherit: true), static attribute => attribute.GetType().FullName == ExclusionAttributeName);
}
