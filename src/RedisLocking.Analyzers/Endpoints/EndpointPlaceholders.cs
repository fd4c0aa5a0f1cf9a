using RedisLocking.Analyzers.Templates;
using RedisLocking.Core.Requests.Policies;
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
    public PlaceholderError? Validate(LockPlaceholder placeholder) => Validate(placeholder.Source, placeholder.Path);

    private PlaceholderError? Validate(string? source, string path)
    {
        if (source is null)
            return ValidateRouteOrQuery(path);

#pragma warning disable CS8524 // Without a default arm, the compiler reports a new source that is missing here.
        return PlaceholderSources.Find(source) switch
        {
            PlaceholderSource.Route => ValidateRoute(path),
            PlaceholderSource.Body => ValidateBody(path),
            PlaceholderSource.Query or PlaceholderSource.Header or PlaceholderSource.Form => null,
            PlaceholderSource.Cookie or PlaceholderSource.Claim or PlaceholderSource.Value => null,
            null => DescribeUnknownSource(source, path),
        };
#pragma warning restore CS8524
    }

    private PlaceholderError DescribeUnknownSource(string source, string path)
    {
        // In {id:int} or {date:yyyy}, the text before the colon is the parameter.
        if (GetParameterNames().Contains(source, StringComparer.OrdinalIgnoreCase))
            return new PlaceholderError("has a route constraint or a format, which placeholders don't support", new(Source: null, source));

        return new PlaceholderError(
            $"has the unknown source '{source}'; the sources are {PlaceholderSources.FormatNames()}; without a source, the route is searched, then the query",
            CorrectSource(source, path));
    }

    private PlaceholderCorrection? CorrectSource(string source, string path)
    {
        if (Spelling.FindClosest(source, PlaceholderSources.Names) is not { } closest)
            return null;

        // The path might be wrong too.
        return Validate(closest, path) is { } error ? error.Correction : new PlaceholderCorrection(closest, path);
    }

    private PlaceholderError? ValidateRoute(string path)
    {
        var handlerMightReadValue = inputs is null || inputs.MightRead(path);
        var mightBeInRoutePrefix = isAction && handlerMightReadValue;
        if (route is null || IsInRoute(route.Parameters, path) || mightBeInRoutePrefix)
            return null;

        var closest = Spelling.FindClosest(path, route.Parameters);
        return new PlaceholderError(
            $"has no value: the route '{route.Text}' {NameList.Format("parameter", route.Parameters)}",
            closest is null ? null : new PlaceholderCorrection("route", closest));
    }

    private PlaceholderError? ValidateRouteOrQuery(string path)
    {
        if (route is null || inputs is null)
            return null;
        if (IsInRoute(route.Parameters, path) || inputs.MightRead(path))
            return null;

        var correction = PlaceholderCorrection.FindForEndpoint(path, GetParameterNames(), FindCorrectionInBody(path));
        var hint = correction is null ? "; to read another value, specify its source, such as 'body:', or 'query:' if only the lock reads it" : "";
        return new PlaceholderError(
            $"has no value: the route '{route.Text}' {NameList.Format("parameter", route.Parameters)}, and the handler has no query parameter '{path}'{hint}",
            correction);
    }

    private PlaceholderError? ValidateBody(string path)
    {
        var segments = path.Split('.');
        if (segments.Contains("", StringComparer.Ordinal))
            return new PlaceholderError("has an empty path segment", FindCorrectionInBody(path));

        // The path can be checked only if all inputs of the handler are known and include a body.
        if (inputs is null || inputs.HasUnknownInputs || inputs.Bodies.Count == 0)
            return null;
        if (inputs.Bodies.Any(body => BodyShape.MightHave(body.Type, segments)))
            return null;

        var descriptions = inputs.Bodies.Select(body => $"{body.Type.Name} {NameList.Format("property", BodyShape.GetNames(body.Type) ?? [])}");
        return new PlaceholderError(
            $"is not a value that the handler reads from the body: {string.Join(", and ", descriptions)}", FindCorrectionInBody(path));
    }

    // A parameter that looks like a body might be a service, so the correction must be unambiguous.
    private PlaceholderCorrection? FindCorrectionInBody(string path)
    {
        var paths = inputs?.Bodies.Select(body => BodyShape.CorrectPath(body, path)).OfType<string>().Distinct(StringComparer.Ordinal).ToList();
        return paths is [var corrected] ? new PlaceholderCorrection("body", corrected) : null;
    }

    private string[] GetParameterNames() => [.. (route?.Parameters ?? []).Union(inputs?.Names ?? [], StringComparer.OrdinalIgnoreCase)];

    private bool IsInRoute(IReadOnlyCollection<string> parameters, string name) =>
        parameters.Contains(name, StringComparer.OrdinalIgnoreCase)
        || (isAction && ImplicitRouteValues.Contains(name, StringComparer.OrdinalIgnoreCase));
}
