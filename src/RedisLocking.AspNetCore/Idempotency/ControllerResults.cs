using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Abstractions;
using Microsoft.AspNetCore.Routing;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Converts between the results of controllers and those of minimal APIs.</summary>
internal static class ControllerResults
{
    public static IResult ToResult(IActionResult result) => new ActionResultAdapter(result);

    /// <summary>
    /// Converts a result for use in a controller. A result that <see cref="ToResult"/> created is unwrapped, so that the controller's filters see the
    /// original.
    /// </summary>
    public static async Task<ActionResult> ToActionResultAsync(Task<IResult> pending)
    {
        var result = await pending.ConfigureAwait(false);
        return result is ActionResultAdapter { Result: ActionResult original } ? original : new HttpResultAdapter(result);
    }

    private sealed record ActionResultAdapter(IActionResult Result) : IResult
    {
        public Task ExecuteAsync(HttpContext httpContext)
        {
            var routeData = httpContext.GetRouteData();
            var action = httpContext.GetEndpoint()?.Metadata.GetMetadata<ActionDescriptor>() ?? new ActionDescriptor();
            return Result.ExecuteResultAsync(new ActionContext(httpContext, routeData, action));
        }
    }

    private sealed class HttpResultAdapter(IResult result) : ActionResult
    {
        public override Task ExecuteResultAsync(ActionContext context) => result.ExecuteAsync(context.HttpContext);
    }
}
