using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Optimistic;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Records that the handler of an idempotent request is about to run, so that a response that rejects the request earlier isn't stored. For controllers
/// and Razor Pages, this class runs as the last filter. The library's minimal API filter and FastEndpoints pre-processor call it directly. Any other
/// endpoint is wrapped, so that the start is recorded immediately before the endpoint runs.
/// </summary>
internal sealed class HandlerStartFilter : IAsyncActionFilter, IAsyncPageFilter, IOrderedFilter
{
    public static readonly HandlerStartFilter Instance = new();

    public int Order => int.MaxValue;

    /// <inheritdoc cref="PendingResponse.TryBeginHandlerAsync"/>
    public static ValueTask<bool> TryBeginHandlerAsync(HttpContext context) =>
        PendingResponse.Find(context)?.TryBeginHandlerAsync() ?? ValueTask.FromResult(true);

    /// <summary>Wraps the endpoint in a delegate that reports the start of the handler, unless a filter or the framework reports it.</summary>
    public static RequestDelegate Wrap(Endpoint endpoint, RequestDelegate run)
    {
        var reportAndRun = IsStartReportedByFramework(endpoint) ? run : context => ReportStartAndRunAsync(context, run);
        if (endpoint.Metadata.GetMetadata<IfMatchRequirement>() is not { } ifMatch)
            return reportAndRun;

        // The endpoint also checks the header, but only after the AtMostOnce record is written, which can't be undone.
        return context => PendingResponse.Find(context) is { Policy.AtMostOnce: true }
            ? ifMatch.RunOrRejectAsync(context, reportAndRun)
            : reportAndRun(context);
    }

    /// <summary>
    /// Returns whether the request was rejected by an endpoint filter or because of its headers, although the start of the handler was reported. Such a
    /// response is discarded if the policy allows that, so that the client can retry. If the cause is uncertain, the result is false, because the handler
    /// must not run twice. A rejection because of the path or the body can be stored, because a duplicate request would be rejected too.
    /// </summary>
    public static bool WasRejectedBeforeHandler(HttpContext context, Endpoint endpoint, PendingResponse pending, StoredResponse response)
    {
        // A filter that returns a success or a redirect might have done the work instead of the handler.
        if (pending.WasHandlerSkipped)
            return !response.IsSuccess;
        if (IsStartReportedByFramework(endpoint))
            return false;

        // ASP.NET Core writes no body when it fails to bind the parameters of a handler.
        var hasEmptyBody = response.Body is { IsEmpty: true };
        return response.Status switch
        {
            StatusCodes.Status400BadRequest => HasInvalidAntiforgeryToken(context) || (hasEmptyBody && IsRequiredHeaderMissing(context.Request, endpoint)),
            StatusCodes.Status415UnsupportedMediaType => hasEmptyBody && IsRequiredContentTypeMissing(context.Request, endpoint),
            StatusCodes.Status428PreconditionRequired => endpoint.Metadata.GetMetadata<IfMatchRequirement>()?.IsMetBy(context.Request) is false,
            _ => false,
        };
    }

    // This method isn't async, because an async method discards the AsyncLocal values that the action sets for its result.
    public Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next)
    {
        var canStart = TryBeginHandlerAsync(context.HttpContext);
        if (!canStart.IsCompletedSuccessfully)
            return AwaitAndRunActionAsync(canStart, context.HttpContext, next);

        return canStart.Result ? ReportCompletionAsync(context.HttpContext, next()) : Task.CompletedTask;
    }

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public async Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next)
    {
        var canStart = await TryBeginHandlerAsync(context.HttpContext).ConfigureAwait(false);
        if (!canStart)
            return;

        var executed = await next().ConfigureAwait(false);
        PartialResponseGuard.OnHandlerCompleted(context.HttpContext, executed.Exception);
    }

    private static async Task ReportStartAndRunAsync(HttpContext context, RequestDelegate run)
    {
        // Reject an invalid antiforgery token here. The endpoint would also reject it, but only after the AtMostOnce record is written, which can't
        // be undone.
        if (PendingResponse.Find(context) is { Policy.AtMostOnce: true } && HasInvalidAntiforgeryToken(context))
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return;
        }

        var canStart = await TryBeginHandlerAsync(context).ConfigureAwait(false);
        if (canStart)
            await run(context).ConfigureAwait(false);
    }

    private static async Task AwaitAndRunActionAsync(ValueTask<bool> pendingStart, HttpContext context, ActionExecutionDelegate next)
    {
        var canStart = await pendingStart.ConfigureAwait(false);
        if (canStart)
            await ReportCompletionAsync(context, next()).ConfigureAwait(false);
    }

    private static async Task ReportCompletionAsync(HttpContext context, Task<ActionExecutedContext> action)
    {
        var executed = await action.ConfigureAwait(false);
        PartialResponseGuard.OnHandlerCompleted(context, executed.Exception);
    }

    private static bool IsStartReportedByFramework(Endpoint endpoint) =>
        endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is not null || endpoint.HasFilter(Instance);

    private static bool HasInvalidAntiforgeryToken(HttpContext context) => context.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false };

    private static bool IsRequiredContentTypeMissing(HttpRequest request, Endpoint endpoint) =>
        request.ContentType is null && endpoint.Metadata.GetMetadata<IAcceptsMetadata>() is not null;

    private static bool IsRequiredHeaderMissing(HttpRequest request, Endpoint endpoint) =>
        endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>().Any(parameter => RequiresMissingHeader(parameter, request));

    private static bool RequiresMissingHeader(IParameterBindingMetadata parameter, HttpRequest request)
    {
        // An array parameter is bound to an empty array if its header is missing.
        if (parameter.IsOptional || parameter.ParameterInfo.ParameterType.IsArray)
            return false;

        return parameter.ParameterInfo.GetCustomAttributes(inherit: true)
            .OfType<IFromHeaderMetadata>()
            .Any(header => !request.Headers.ContainsKey(header.Name ?? parameter.Name));
    }
}
