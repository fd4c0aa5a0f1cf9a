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

/// <summary>Reports at the start the placeholders of locks and keys whose values the handler may not get.</summary>
/// <remarks>One line names many endpoints, because a locked group may have hundreds.</remarks>
internal sealed class ValueCheck(EndpointLocks locks, ILogger<EndpointCheck> logger, IdempotentEndpoints? keys = null)
{
    public void Run(IEnumerable<Endpoint> finished)
    {
        // The target of a fallback is a second endpoint of its action.
        var templates = finished.SelectMany(TemplatesOf).ToList();
        var values = (from template in templates
                      where template.Endpoint is RouteEndpoint || template.Endpoint.Metadata.GetMetadata<ActionsWithoutEndpoints>() is not null
                      from value in template.Reader.Values
                      select (template.Endpoint, template.IsKey, Value: value)).ToList();

        if (values.FindAll(static one => one.Value.IsNotInModel) is [_, ..] unknown)
            logger.NotInModel(Describe(unknown));

        // A client repeats its key as it has spelled it, and no binder reads a claim or a cookie.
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

    // An action that names no HTTP method serves them all. No model has the hidden field of a key.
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

    private static string AdviceFor(Endpoint endpoint) =>
        endpoint.IsBlazorPage() ? "Take the lock in the handler of the Blazor page, or lock a message"
        : endpoint.IsHubOrGrpc() ? "Take the lock in the method, or lock a message that it sends"
        : endpoint.Metadata.GetMetadata<ShowsArguments>() is null && FastEndpoint.Of(endpoint) is not null ? "Lock a command that the handler sends"
        : FastEndpoint.Of(endpoint) is not null ? "Give the request class a property for the value, or lock a command that the handler sends"
        : "Let the handler take the value as a parameter or in a model, with a type that has its own ToString. Or lock a message that it sends";

    private List<Template> TemplatesOf(Endpoint endpoint)
    {
        try
        {
            return [.. new[] { locks.Find(endpoint)?.Names, keys?.Find(endpoint)?.Key?.Reader }
                .Select((reader, index) => reader is null ? null : new Template(endpoint, reader, IsKey: index == 1)).OfType<Template>()];
        }
        catch (InvalidOperationException)
        {
            return []; // Either the endpoint has no middleware, or UseIdempotency is about to report the error.
        }
    }

    private sealed record Template(Endpoint Endpoint, NameReader Reader, bool IsKey);
}
