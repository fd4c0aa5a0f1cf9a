using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc.Controllers;
using Microsoft.AspNetCore.Mvc.RazorPages;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Diagnostics;
using RedisLocking.AspNetCore.Endpoints;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Values;
using RedisLocking.Core.Requests.Messages;

namespace RedisLocking.AspNetCore.SetUp;

/// <summary>Logs at startup which placeholders of locks and idempotency keys might not match the value that the handler receives.</summary>
/// <remarks>
/// A value is "checked" if it's read again after model binding and compared with the raw value. Each log entry lists multiple endpoints, because a locked
/// group can have hundreds.
/// </remarks>
internal sealed class ValueCheck(EndpointLocks locks, ILogger<EndpointCheck> logger, IdempotentEndpoints keys)
{
    public void Run(IEnumerable<Endpoint> endpoints)
    {
        var templates = endpoints.SelectMany(GetTemplates).ToList();
        var usages = (from template in templates
                      where !IsFallbackTarget(template.Endpoint) && !IsExcludedLock(template)
                      from value in template.Reader.Values
                      select new ValueUsage(template.Endpoint, template.IsKey, value)).ToList();

        LogValuesNotInModel(usages);
        LogUncheckedValues(usages);
        LogRoutesWithoutBody(templates);
    }

    private bool IsExcludedLock(Template template) => !template.IsKey && LockedMethods.Excludes(template.Endpoint, locks.Find(template.Endpoint)!.Locked);

    // The target of a fallback is a second endpoint for the same action, so its values would be reported twice.
    private static bool IsFallbackTarget(Endpoint endpoint) =>
        endpoint is not RouteEndpoint && endpoint.Metadata.GetMetadata<ActionsWithoutEndpoints>() is null;

    // Determines whether a lock placeholder isn't compared with the bound value, although model binding might change it. Model binding doesn't matter
    // for an idempotency key, which a client resends unchanged, or for a claim, cookie, or computed value. LogValuesNotInModel reports the values that
    // aren't in the model.
    private static bool IsUnchecked(ValueUsage usage) =>
        usage is { IsKey: false, Value: { IsChecked: false, IsNotInModel: false } } && !HttpCaller.ProvidesValue(usage.Value.Placeholder);

    private void LogValuesNotInModel(List<ValueUsage> usages)
    {
        var notInModel = usages.FindAll(static usage => usage.Value.IsNotInModel);
        if (notInModel.Count > 0)
            logger.PlaceholdersNotInRequestModel(Describe(notInModel));
    }

    private void LogUncheckedValues(List<ValueUsage> usages)
    {
        var groups = usages
            .Where(IsUnchecked)
            .GroupBy(static usage => (usage.Value.HasUnknownType, Advice: GetAdvice(usage.Endpoint)));
        foreach (var similar in groups)
        {
            if (similar.Key.HasUnknownType)
            {
                logger.PlaceholderTypesUnknown(Describe(similar), similar.Key.Advice);
                continue;
            }

            var changeableByBinding = similar.Where(static usage => !usage.Value.IsUnboundHeader).ToList();
            if (changeableByBinding.Count > 0)
                logger.PlaceholdersUseRawValues(Describe(changeableByBinding), similar.Key.Advice);
        }
    }

    // Logs each ForRoute route whose template reads the body, although none of its endpoints appears to accept one.
    private void LogRoutesWithoutBody(List<Template> templates)
    {
        var selectedRoutes = templates
            .Where(static template => template is { Endpoint: RouteEndpoint, Reader: { ReadsForm: true } or { ReadsJson: true } })
            .Where(static template => RouteSelection.IsSelected(template.Endpoint))
            .GroupBy(GetRoute, StringComparer.OrdinalIgnoreCase);
        foreach (var route in selectedRoutes)
        {
            if (!route.Any(AcceptsBody))
                logger.SelectedRouteAcceptsNoBody(route.Key);
        }
    }

    private static string GetRoute(Template template) => RouteSelection.FormatRoute(((RouteEndpoint)template.Endpoint).RoutePattern);

    private static string Describe(IEnumerable<ValueUsage> usages)
    {
        var descriptions = usages.Select(static usage => $"{usage.Value.Placeholder} of {EndpointNames.GetRoute(usage.Endpoint)}");
        return string.Join(", ", descriptions.Distinct(StringComparer.Ordinal));
    }

    // Estimates whether the endpoint accepts a request body. An action without an HTTP method attribute serves all methods, so its parameters are
    // examined instead. An idempotency key is often a hidden form field that isn't in any model, so for a key, any parameter is sufficient.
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

        const string lockedCommand = "a command that the handler sends, with command middleware that calls IMessageLocks.RunAsync";
        return endpoint.Metadata.GetMetadata<ArgumentCheckMetadata>() is null
            ? $"Lock {lockedCommand}"
            : $"Add a property for the value to the request class, or lock {lockedCommand}";
    }

    private IEnumerable<Template> GetTemplates(Endpoint endpoint)
    {
        if (locks.Find(endpoint)?.NameReader is { } lockReader)
            yield return new Template(endpoint, lockReader, IsKey: false);
        if (keys.Find(endpoint)?.KeyTemplate?.Reader is { } keyReader)
            yield return new Template(endpoint, keyReader, IsKey: true);
    }

    /// <summary>Represents the lock templates of an endpoint or, if <paramref name="IsKey"/> is true, the template of its idempotency key.</summary>
    private sealed record Template(Endpoint Endpoint, LockNameReader Reader, bool IsKey);

    /// <summary>Represents one placeholder of a <see cref="Template"/>.</summary>
    private sealed record ValueUsage(Endpoint Endpoint, bool IsKey, RequestValue Value);
}
