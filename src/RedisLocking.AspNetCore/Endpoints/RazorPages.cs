using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Mvc.RazorPages.Infrastructure;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Loads the models of Razor Pages before their first request. ASP.NET Core loads them at that request, so until then the
/// mapped endpoint of a page does not have the attributes of its model.
/// </summary>
/// <param name="loader">ASP.NET Core's loader, which caches its results. Null in an application without pages.</param>
internal sealed class RazorPages(PageLoader? loader)
{
    /// <summary>The endpoint that serves the requests. Returns the same endpoint if it is not a page.</summary>
    public Endpoint Load(Endpoint endpoint)
    {
        if (loader is null || endpoint.Metadata.GetMetadata<PageActionDescriptor>() is not { } page || page is CompiledPageActionDescriptor)
            return endpoint;

        // A page that is not compiled yet, as during development, is checked at its first request.
        var loading = loader.LoadAsync(page, endpoint.Metadata);
        return loading.IsCompletedSuccessfully ? loading.Result.Endpoint ?? endpoint : endpoint;
    }

    /// <summary>Finds lock attributes on handler methods. They have no effect there, because ASP.NET Core chooses the method after all middleware.</summary>
    public static IEnumerable<string> FindMistakes(Endpoint endpoint) =>
        HandlersWith(endpoint, typeof(LockedAttribute), typeof(DisableLockingAttribute)).Select(handler =>
            $"{handler} cannot have its own lock, and cannot disable the lock of the page. "
            + "Put [Locked] on the page model, and list the methods that take the lock: [Locked(\"order:{id}\", Methods = [\"POST\"])].");

    /// <summary>The handler methods of a page that have one of these attributes, each as the beginning of a message.</summary>
    public static IEnumerable<string> HandlersWith(Endpoint endpoint, params Type[] attributes) =>
        from handler in endpoint.Metadata.GetMetadata<CompiledPageActionDescriptor>()?.HandlerMethods ?? []
        let method = handler.MethodInfo
        where attributes.Any(attribute => method.IsDefined(attribute, inherit: true))
        select $"The handler {method.DeclaringType?.Name}.{method.Name} of the page '{endpoint.DisplayName}'";
}
