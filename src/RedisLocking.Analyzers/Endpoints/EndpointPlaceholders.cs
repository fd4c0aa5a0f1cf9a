using RedisLocking.Analyzers.Templates;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Text;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Checks whether an endpoint's requests can fill a placeholder, using the rules of <c>RequestValue</c> in RedisLocking.AspNetCore.</summary>
/// <param name="route">The route, or null if any part of it is unknown.</param>
/// <param name="inputs">The inputs of the handler, or null if they're unknown.</param>
/// <param name="isAction">Whether the endpoint is a controller action, whose route might have an unknown prefix.</param>
internal sealed class EndpointPlaceholders(EndpointRoute? route, HandlerInputs? inputs, bool isAction)
{
    // These route values come from the [controller] and [action] tokens or from routing conventions.
    private static readonly string[] ImplicitRouteValues = ["controller", "action", "area", "page", "handler"];

    /// <summary>Returns the error in the placeholder, or null if a request might provide its value.</summary>
    public PlaceholderError? Validate(LockPlaceholder placeholder)
    {
        if (placeholder.Source is null)
            return ValidateRouteOrQuery(placeholder);

#pragma warning disable CS8524 // Without a default arm, the compiler reports a new source that is missing here.
        return PlaceholderSources.Find(placeholder.Source) switch
        {
            PlaceholderSource.Route => ValidateRoute(placeholder),
            PlaceholderSource.Body => ValidateBody(placeholder),
            PlaceholderSource.Query or PlaceholderSource.Header or PlaceholderSource.Form => null,
            PlaceholderSource.Cookie or PlaceholderSource.Claim or PlaceholderSource.Value => null,
            null => DescribeUnknownSource(placeholder, placeholder.Source),
        };
#pragma warning restore CS8524
    }

    private static PlaceholderError DescribeUnknownSource(LockPlaceholder placeholder, string source)
    {
        var closestSource = Spelling.FindClosest(source, PlaceholderSources.Names);
        var replacement = closestSource is null ? null : PlaceholderError.Rewrite(placeholder, closestSource, placeholder.Path);
        return new PlaceholderError(
            $"has the unknown source '{source}'; the sources are {PlaceholderSources.FormatNames()}; without a source, the route is searched, then the query",
            replacement);
    }

    private PlaceholderError? ValidateRoute(LockPlaceholder placeholder)
    {
        var handlerMightReadValue = inputs is null || inputs.MightRead(placeholder.Path);
        var mightBeInRoutePrefix = isAction && handlerMightReadValue;
        if (route is null || IsInRoute(route.Parameters, placeholder.Path) || mightBeInRoutePrefix)
            return null;

        var closest = Spelling.FindClosest(placeholder.Path, route.Parameters);
        return new PlaceholderError(
            $"has no value: the route '{route.Text}' {NameList.Format("parameter", route.Parameters)}",
            closest is null ? null : PlaceholderError.Rewrite(placeholder, "route", closest));
    }

    private PlaceholderError? ValidateRouteOrQuery(LockPlaceholder placeholder)
    {
        if (route is null || inputs is null)
            return null;
        if (IsInRoute(route.Parameters, placeholder.Path) || inputs.MightRead(placeholder.Path))
            return null;

        var isInBody = inputs.BodyTypes.Any(body => BodyShape.HasValue(body, placeholder.Path.Split('.')));
        var withSource = PlaceholderError.Rewrite(placeholder, isInBody ? "body" : "query", placeholder.Path);
        var availableNames = route.Parameters.Union(inputs.Names, StringComparer.OrdinalIgnoreCase);
        var closest = Spelling.FindClosest(placeholder.Path, [.. availableNames]);
        var replacement = closest is null ? withSource : PlaceholderError.Rewrite(placeholder, source: null, closest);
        var advice = isInBody ? $"to read it from the body, use {withSource}" : $"to read it from the query string for the lock only, use {withSource}";
        return new PlaceholderError(
            $"has no value: the route '{route.Text}' {NameList.Format("parameter", route.Parameters)}, "
            + $"and the handler has no query parameter '{placeholder.Path}'; {advice}",
            replacement);
    }

    private PlaceholderError? ValidateBody(LockPlaceholder placeholder)
    {
        var path = placeholder.Path.Split('.');
        if (path.Contains("", StringComparer.Ordinal))
            return new PlaceholderError("has an empty path segment; use a path such as {body:user.email}");

        // The path can be checked only if all inputs of the handler are known and include a body.
        if (inputs is null || inputs.HasUnknownInputs || inputs.BodyTypes.Count == 0)
            return null;
        if (inputs.BodyTypes.Any(body => BodyShape.MightHave(body, path)))
            return null;

        var descriptions = inputs.BodyTypes.Select(body => $"{body.Name} {NameList.Format("property", BodyShape.GetNames(body) ?? [])}");
        var bodies = string.Join(", and ", descriptions);
        var canSuggest = path.Length == 1 && inputs.BodyTypes.Count == 1;
        var closest = canSuggest ? Spelling.FindClosest(path[0], BodyShape.GetNames(inputs.BodyTypes.First()) ?? []) : null;
        return new PlaceholderError(
            $"is not a value that the handler reads from the body: {bodies}",
            closest is null ? null : PlaceholderError.Rewrite(placeholder, "body", closest));
    }

    private bool IsInRoute(IReadOnlyCollection<string> parameters, string name) =>
        parameters.Contains(name, StringComparer.OrdinalIgnoreCase)
        || (isAction && ImplicitRouteValues.Contains(name, StringComparer.OrdinalIgnoreCase));
}
