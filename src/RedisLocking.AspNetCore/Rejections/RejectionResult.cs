using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>The result for a request whose handler must not run. Filters return it to short-circuit the request.</summary>
/// <param name="writeResponse">Writes the response. Its second argument renders the page to display the form again, or is null.</param>
internal sealed class RejectionResult(Func<HttpContext, RequestDelegate?, Task> writeResponse) : IResult, IActionResult
{
    public Task ExecuteAsync(HttpContext httpContext) => writeResponse(httpContext, null);

    public Task ExecuteResultAsync(ActionContext context) => writeResponse(context.HttpContext, null);

    /// <summary>Writes the response. For a conflict, it can display the page's form again instead of an error page.</summary>
    /// <param name="context">The request.</param>
    /// <param name="page">Renders the page without its lock, if the conflict should be displayed in the form.</param>
    public Task ExecuteAsync(HttpContext context, RequestDelegate page) => writeResponse(context, page);
}
