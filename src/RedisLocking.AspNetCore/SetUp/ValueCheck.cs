using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Logs at startup which placeholders of locks and idempotency keys might not match the value that the handler receives.</summary>
/// <remarks>Each log entry lists multiple endpoints, because a locked group can have hundreds.</remarks>
internal sealed class ValueCheck(EndpointLocks locks, ILogger<EndpointCheck> logger, IdempotentEndpoints? keys = null)
{
    public void Run(IEnumerable<Endpoint> finished)
    {
        var templates = finished.SelectMany(TemplatesOf).ToList();

        // Skip the target of a fallback, which is a second endpoint for the same action.
        var values = (from template in templates
                      where template.Endpoint is RouteEndpoint || template.Endpoint.Metadata.GetMetadata<ActionsWithoutEndpoints>() is not null
                      from value in template.Reader.Values
                      select (template.Endpoint, template.IsKey, Value: value)).ToList();

        if (values.FindAll(static one => one.Value.IsNotInModel) is [_, ..] unknown)
            logger.NotInModel(Describe(unknown));

        // Model binding doesn't matter for a key, which a client resends unchanged, or for a claim, cookie, or computed value.
        var unseen = values.Where(static one => one is { IsKey: false, Value: { IsChecked: false, IsNotInModel: false } }
            && !HttpCaller.Fills(one.Value.Placeholder));
        foreach (var alike in unseen.GroupBy(static one => (one.Value.HasUnknownType, Advice: AdviceFor(one.Endpoint))))
        {
            if (alike.Key.HasUnknownType)
                logger.UnknownTypes(Describe(alike), alike.Key.Advice);
            else if (alike.Where(static one => !one.Value.IsUnboundHeader).ToList() is [_, ..] changeable)
                logger.Unchecked(Describe(changeable), alike.Key.Advice);
        }

        var ofBodies = templates.Where(static one => one is { Endpoint: RouteEndpoint, Reader: { ReadsForm: true } or { ReadsJson: true } });
        foreach (var route in ofBodies.Where(static one => ChosenRoutes.Include(one.Endpoint)).GroupBy(RouteOf, StringComparer.OrdinalIgnoreCase))
        {
            if (!route.Any(TakesBody))
                logger.OnlyShowsForm(route.Key);
        }
    }

    private static string RouteOf(Template template) => ChosenRoutes.TextOf(((RouteEndpoint)template.Endpoint).RoutePattern);

    private static string Describe(IEnumerable<(Endpoint Endpoint, bool IsKey, RequestValue Value)> values) =>
        string.Join(", ", values.Select(static one => $"{one.Value.Placeholder} of {EndpointNames.GetRoute(one.Endpoint)}").Distinct(StringComparer.Ordinal));

    // An action without an HTTP method attribute serves all methods. A key is often a hidden field that no model has, so any parameter suffices.
    private static bool TakesBody(Template template) => template.Endpoint.Metadata switch
    {
        var all when all.GetMetadata<CompiledPageActionDescriptor>() is { } page =>
            page.HandlerMethods.Any(static one => IdempotentEndpoint.Includes(one.HttpMethod)),
        var all when all.GetMetadata<IHttpMethodMetadata>()?.HttpMethods is [_, ..] methods => methods.Any(IdempotentEndpoint.Includes),
        var all when all.GetMetadata<ControllerActionDescriptor>() is { } action =>
            template.IsKey ? action.Parameters.Count > 0 : template.Reader.Values.Any(IsHandlerInput),
        _ => true,
    };

    private static bool IsHandlerInput(RequestValue value) => value.IsChecked && !HttpCaller.Fills(value.Placeholder);

    private static string AdviceFor(Endpoint endpoint)
    {
        if (endpoint.IsBlazorPage())
            return "Acquire the lock in the handler of the Blazor page, or lock a message that it sends";
        if (endpoint.IsHubOrGrpc())
            return "Acquire the lock in the method, or lock a message that it sends";
        if (FastEndpoint.Of(endpoint) is null)
            return "Add the value to the handler's parameters or model, with a type that overrides ToString, or lock a message that the handler sends";

        return endpoint.Metadata.GetMetadata<ShowsArguments>() is null
            ? "Lock a command that the handler sends"
            : "Add a property for the value to the request class, or lock a command that the handler sends";
    }

    private List<Template> TemplatesOf(Endpoint endpoint)
    {
        try
        {
            List<Template> templates = [];
            if (locks.Find(endpoint)?.Names is { } lockReader)
                templates.Add(new Template(endpoint, lockReader, IsKey: false));
            if (keys?.Find(endpoint)?.Key?.Reader is { } keyReader)
                templates.Add(new Template(endpoint, keyReader, IsKey: true));
            return templates;
        }
        catch (InvalidOperationException)
        {
            return []; // Either the endpoint has no middleware, or UseIdempotency is about to report the error.
        }
    }

    private sealed record Template(Endpoint Endpoint, NameReader Reader, bool IsKey);
}
