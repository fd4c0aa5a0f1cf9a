using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Tells a running request when its handler begins, so that an earlier refusal is not kept. For controllers and pages, it is the last
/// filter. A framework that shows its arguments calls it too. For other endpoints it runs directly before the endpoint.
/// </summary>
internal sealed class HandlerStart : IAsyncActionFilter, IAsyncPageFilter, IOrderedFilter
{
    public static readonly HandlerStart Filter = new();

    public int Order => int.MaxValue;

    /// <inheritdoc cref="PendingAnswer.BeginHandlerAsync"/>
    public static ValueTask<bool> BeginAsync(HttpContext context) => PendingAnswer.Of(context)?.BeginHandlerAsync() ?? new(true);

    /// <summary>Returns what runs the endpoint, and reports the start of its handler.</summary>
    public static RequestDelegate Watch(Endpoint endpoint, RequestDelegate run) => IsReported(endpoint) ? run : async context =>
    {
        // The endpoint would refuse this request, but "at most once" cannot take its record back then.
        if (PendingAnswer.Of(context) is { Policy.AtMostOnce: true } && HasWrongToken(context))
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
        else if (await BeginAsync(context).ConfigureAwait(false))
            await run(context).ConfigureAwait(false);
    };

    /// <summary>
    /// Whether the endpoint itself has refused the request for its headers, before it called the handler. In doubt it has not, because
    /// the handler must not run twice. A refusal for the path or the body needs no care, because a repeated request would get it again.
    /// </summary>
    public static bool WasPrevented(HttpContext context, Endpoint endpoint, KeptAnswer answer) => !IsReported(endpoint) && answer switch
    {
        { Status: StatusCodes.Status400BadRequest } => HasWrongToken(context) || (answer.Body is { IsEmpty: true } && LacksHeader(context.Request, endpoint)),
        { Status: StatusCodes.Status415UnsupportedMediaType, Body.IsEmpty: true } => context.Request.ContentType is null && endpoint.Metadata.GetMetadata<IAcceptsMetadata>() is not null,
        _ => false,
    };

    public async Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next)
    {
        if (await BeginAsync(context.HttpContext).ConfigureAwait(false))
            HalfAnswers.OnEnd(context.HttpContext, (await next().ConfigureAwait(false)).Exception);
    }

    public Task OnPageHandlerSelectionAsync(PageHandlerSelectedContext context) => Task.CompletedTask;

    public async Task OnPageHandlerExecutionAsync(PageHandlerExecutingContext context, PageHandlerExecutionDelegate next)
    {
        if (await BeginAsync(context.HttpContext).ConfigureAwait(false))
            HalfAnswers.OnEnd(context.HttpContext, (await next().ConfigureAwait(false)).Exception);
    }

    private static bool IsReported(Endpoint endpoint) => endpoint.Metadata.GetMetadata<ShowsArguments>() is not null || endpoint.HasFilter(Filter);

    private static bool HasWrongToken(HttpContext context) => context.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false };

    private static bool LacksHeader(HttpRequest request, Endpoint endpoint) =>
        endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>().Any(parameter =>
            parameter is { IsOptional: false, ParameterInfo.ParameterType.IsArray: false }
            && parameter.ParameterInfo.GetCustomAttributes(inherit: true).OfType<IFromHeaderMetadata>().Any(header => !request.Headers.ContainsKey(header.Name ?? parameter.Name)));
}
