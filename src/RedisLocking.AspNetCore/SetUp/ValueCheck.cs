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
    public void Run(IEnumerable<Endpoint> endpoints)
    {
        var templates = endpoints.SelectMany(GetTemplates).ToList();

        // Skip the target of a fallback, which is a second endpoint for the same action.
        var values = (from template in templates
                      where template.Endpoint is RouteEndpoint || template.Endpoint.Metadata.GetMetadata<ActionsWithoutEndpoints>() is not null
                      from value in template.Reader.Values
                      select (template.Endpoint, template.IsKey, Value: value)).ToList();

        if (values.FindAll(static item => item.Value.IsNotInModel) is [_, ..] unknown)
            logger.NotInModel(Describe(unknown));

        // Model binding doesn't matter for a key, which a client resends unchanged, or for a claim, cookie, or computed value.
        var uncheckedValues = values.Where(static item => item is { IsKey: false, Value: { IsChecked: false, IsNotInModel: false } }
            && !HttpCaller.ProvidesValue(item.Value.Placeholder));
        foreach (var similar in uncheckedValues.GroupBy(static item => (item.Value.HasUnknownType, Advice: GetAdvice(item.Endpoint))))
        {
            if (similar.Key.HasUnknownType)
                logger.UnknownTypes(Describe(similar), similar.Key.Advice);
            else if (similar.Where(static item => !item.Value.IsUnboundHeader).ToList() is [_, ..] changeable)
                logger.Unchecked(Describe(changeable), similar.Key.Advice);
        }

        var selectedRoutes = templates
            .Where(static item => item is { Endpoint: RouteEndpoint, Reader: { ReadsForm: true } or { ReadsJson: true } })
            .Where(static item => RouteSelection.IsSelected(item.Endpoint))
            .GroupBy(GetRoute, StringComparer.OrdinalIgnoreCase);
        foreach (var route in selectedRoutes)
        {
            if (!route.Any(AcceptsBody))
                logger.OnlyShowsForm(route.Key);
        }
    }

    private static string GetRoute(Template template) => RouteSelection.FormatRoute(((RouteEndpoint)template.Endpoint).RoutePattern);

    private static string Describe(IEnumerable<(Endpoint Endpoint, bool IsKey, RequestValue Value)> values)
    {
        var descriptions = values.Select(static item => $"{item.Value.Placeholder} of {EndpointNames.GetRoute(item.Endpoint)}");
        return string.Join(", ", descriptions.Distinct(StringComparer.Ordinal));
    }

    // An action without an HTTP method attribute serves all methods. A key is often a hidden field that no model has, so any parameter suffices.
    private static bool AcceptsBody(Template template)
    {
        var metadata = template.Endpoint.Metadata;
        if (metadata.GetMetadata<CompiledPageActionDescriptor>() is { } page)
            return page.HandlerMethods.Any(static handler => IdempotentEndpoint.IsUnsafeMethod(handler.HttpMethod));
        if (metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods is [_, ..] methods)
            return methods.Any(IdempotentEndpoint.IsUnsafeMethod);
        if (metadata.GetMetadata<ControllerActionDescriptor>() is { } action)
            return template.IsKey ? action.Parameters.Count > 0 : template.Reader.Values.Any(IsHandlerInput);

        return true;
    }

    private static bool IsHandlerInput(RequestValue value) => value.IsChecked && !HttpCaller.ProvidesValue(value.Placeholder);

    private static string GetAdvice(Endpoint endpoint)
    {
        if (endpoint.IsBlazorPage())
            return "Acquire the lock in the handler of the Blazor page, or lock a message that it sends";
        if (endpoint.IsHubOrGrpc())
            return "Acquire the lock in the method, or lock a message that it sends";
        if (FastEndpoint.Find(endpoint) is null)
            return "Add the value to the handler's parameters or model, with a type that overrides ToString, or lock a message that the handler sends";

        return endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is null
            ? "Lock a command that the handler sends"
            : "Add a property for the value to the request class, or lock a command that the handler sends";
    }

    private List<Template> GetTemplates(Endpoint endpoint)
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

    private sealed record Template(Endpoint Endpoint, LockNameReader Reader, bool IsKey);
}
