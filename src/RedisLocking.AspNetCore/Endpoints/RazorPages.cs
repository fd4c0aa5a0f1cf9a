using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Mvc.RazorPages.Infrastructure;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Loads the models of Razor Pages at startup. ASP.NET Core loads a model on the first request, so until then the mapped endpoint of a page lacks the
/// attributes of its model.
/// </summary>
/// <param name="loader">The page loader, which caches its results. Null if the application has no Razor Pages.</param>
internal sealed class RazorPages(PageLoader? loader)
{
    /// <summary>Returns the endpoint that serves the requests to a page, or the same endpoint if it isn't a page.</summary>
    public Endpoint Load(Endpoint endpoint)
    {
        if (loader is null || endpoint.Metadata.GetMetadata<PageActionDescriptor>() is not { } page || page is CompiledPageActionDescriptor)
            return endpoint;

        // A page that isn't compiled yet, for example during development, is validated on its first request.
        var loading = loader.LoadAsync(page, endpoint.Metadata);
        if (!loading.IsCompletedSuccessfully)
            return endpoint;

        return loading.Result.Endpoint ?? endpoint;
    }

    /// <summary>Finds lock attributes on handler methods. They have no effect there, because the handler is selected after all middleware has run.</summary>
    public static IEnumerable<string> FindErrors(Endpoint endpoint) =>
        DescribeHandlersWith(endpoint, typeof(LockedAttribute), typeof(DisableLockingAttribute)).Select(handler =>
            $"{handler} cannot have its own lock, and cannot disable the lock of the page. "
            + "Put [Locked] on the page model, and list the HTTP methods to lock: [Locked(\"order:{id}\", Methods = [\"POST\"])].");

    /// <summary>Describes each handler method that has one of the attributes. A description is used as the subject of an error message.</summary>
    public static IEnumerable<string> DescribeHandlersWith(Endpoint endpoint, params Type[] attributes) =>
        from handler in endpoint.Metadata.GetMetadata<CompiledPageActionDescriptor>()?.HandlerMethods ?? []
        let method = handler.MethodInfo
        where attributes.Any(attribute => method.IsDefined(attribute, inherit: true))
        select $"The handler {method.DeclaringType?.Name}.{method.Name} of the page '{endpoint.DisplayName}'";
}
