using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>
/// Displays a page again with a conflict error, without running its handler. While the page is rendered, the <see cref="LockRejectedContext"/> is a
/// feature of the request.
/// </summary>
internal sealed class ConflictFormFilter : IAsyncPageFilter, IOrderedFilter
{
    public static readonly ConflictFormFilter Instance = new();

    // Runs after the application's page filters, which might load data that the view requires.
    public int Order => int.MaxValue;

    /// <summary>Throws unless the endpoint is a page that can be rendered without its lock.</summary>
    /// <exception cref="FormatException">The endpoint can't display a form without its lock.</exception>
    public static void ThrowIfUnsupported(Endpoint endpoint, LockedMethods methods)
    {
        const string option = $"{nameof(LockedAttribute.ShowConflictInForm)} of [Locked]";
        if (endpoint.Metadata.GetMetadata<PageActionDescriptor>() is not null)
            return;
        if (!endpoint.IsBlazorPage())
            throw new FormatException($"{option} works only on a Razor Page or a Blazor page. Remove it, and write a custom response in OnRejected.");
        if (methods.Includes(HttpMethods.Get))
            throw new FormatException($"{option} renders the page as a GET request, which also requires the lock. Add Methods = [\"POST\"].");
    }

    public static bool IsShowing(HttpContext context) => context.Features.Get<LockRejectedContext>() is not null;

    /// <summary>Renders the page of a rejected request, so that its form displays the conflict.</summary>
    /// <param name="rejection">The rejected request.</param>
    /// <param name="page">The delegate that runs the endpoint.</param>
    public static async Task ShowAsync(LockRejectedContext rejection, RequestDelegate page)
    {
        var context = rejection.HttpContext;
        var method = context.Request.Method;
        context.Features.Set(rejection);
        try
        {
            // Blazor has no filters, and calls the form handler for every POST request.
            if (context.GetEndpoint() is { } endpoint && endpoint.IsBlazorPage())
                context.Request.Method = HttpMethods.Get;
            await page(context).ConfigureAwait(false);
        }
        finally
        {
            context.Request.Method = method;
            context.Features.Set<LockRejectedContext>(null);
        }
    }

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next)
    {
        if (context.HttpContext.Features.Get<LockRejectedContext>()?.ProblemDetails is not { } problem)
            return next();

        context.ModelState.AddModelError("", problem.Detail ?? problem.Title ?? "");
        context.Result = new PageResult();
        return Task.CompletedTask;
    }
}
