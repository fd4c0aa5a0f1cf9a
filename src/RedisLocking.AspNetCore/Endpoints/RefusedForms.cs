using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.AspNetCore.Mvc.RazorPages;

namespace RedisLocking.AspNetCore.Endpoints;

/// <summary>Shows a page again with its conflict, without running its handler. The <see cref="LockRejectedContext"/> is a feature of that request.</summary>
internal sealed class RefusedForms : IAsyncPageFilter, IOrderedFilter
{
    public static readonly RefusedForms Filter = new();

    // After the page's own filters, which may load what the view needs.
    public int Order => int.MaxValue;

    /// <exception cref="FormatException">The endpoint cannot show a form without its lock.</exception>
    public static void ThrowIfImpossible(Endpoint endpoint, LockedMethods methods)
    {
        const string option = $"{nameof(LockedAttribute.ShowConflictInForm)} of [Locked]";
        if (endpoint.Metadata.GetMetadata<PageActionDescriptor>() is not null)
            return;
        if (!endpoint.IsBlazorPage())
            throw new FormatException($"{option} works only on a Razor Page or a Blazor page. Remove it, and write your own answer in OnRejected.");
        if (methods.Include(HttpMethods.Get))
            throw new FormatException($"{option} shows the page as a GET does, which needs the lock too. Add Methods = [\"POST\"].");
    }

    public static bool IsShowing(HttpContext context) => context.Features.Get<LockRejectedContext>() is not null;

    /// <param name="refusal">The request and its conflict.</param>
    /// <param name="page">Runs the endpoint.</param>
    public static async Task ShowAsync(LockRejectedContext refusal, RequestDelegate page)
    {
        var context = refusal.HttpContext;
        var method = context.Request.Method;
        context.Features.Set(refusal);
        try
        {
            // Blazor has no filters, and calls the handler of a form for every POST.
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
