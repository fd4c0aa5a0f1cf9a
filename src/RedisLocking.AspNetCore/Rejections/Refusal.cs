using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace RedisLocking.AspNetCore.Rejections;

/// <summary>The answer to a request whose handler must not run. A filter returns it as its result.</summary>
/// <param name="answer">Writes it. The second argument can show a form again, or is null.</param>
internal sealed class Refusal(Func<HttpContext, RequestDelegate?, Task> answer) : IResult, IActionResult
{
    public Task ExecuteAsync(HttpContext httpContext) => answer(httpContext, null);

    public Task ExecuteResultAsync(ActionContext context) => answer(context.HttpContext, null);

    /// <param name="context">The request.</param>
    /// <param name="page">Runs the page without its lock, if a conflict is to be shown in its form.</param>
    public Task ExecuteAsync(HttpContext context, RequestDelegate page) => answer(context, page);
}
