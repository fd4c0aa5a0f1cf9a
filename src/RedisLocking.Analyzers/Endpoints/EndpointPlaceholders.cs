using RedisLocking.Analyzers.Templates;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Text;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Checks whether an endpoint's requests can fill a placeholder, using the rules of <c>RequestValue</c> in RedisLocking.AspNetCore.</summary>
/// <param name="route">The route formatted for a message, and its parameter names, or null if any part of it is unknown.</param>
/// <param name="inputs">The inputs of the handler, or null if they're unknown.</param>
/// <param name="isAction">Whether the endpoint is a controller action, whose route might have an unknown prefix.</param>
internal sealed class EndpointPlaceholders((string Text, IReadOnlyCollection<string> Parameters)? route, HandlerInputs? inputs, bool isAction)
{
    // These route values come from the [controller] and [action] tokens or from routing conventions.
    private static readonly string[] ImplicitRouteValues = ["controller", "action", "area", "page", "handler"];

    public PlaceholderMistake? FindMistake(LockPlaceholder placeholder)
    {
        if (placeholder.Source is null)
            return FindInRouteOrQuery(placeholder);

#pragma warning disable CS8524 // Without a default arm, the compiler reports a new source that is missing here.
        return PlaceholderSources.Find(placeholder.Source) switch
        {
            PlaceholderSource.Route => FindInRoute(placeholder),
            PlaceholderSource.Body => FindInBody(placeholder),
            PlaceholderSource.Query or PlaceholderSource.Header or PlaceholderSource.Form => null,
            PlaceholderSource.Cookie or PlaceholderSource.Claim or PlaceholderSource.Value => null,
            null => DescribeUnknownSource(placeholder, placeholder.Source),
        };
#pragma warning restore CS8524
    }

    private static PlaceholderMistake DescribeUnknownSource(LockPlaceholder placeholder, string source)
    {
        var closestSource = Spelling.FindClosest(source, PlaceholderSources.Names);
        var replacement = closestSource is null ? null : PlaceholderMistake.Rewrite(placeholder, closestSource, placeholder.Path);
        return new PlaceholderMistake(
            $"has the unknown source '{source}'; the sources are {PlaceholderSources.FormatNames()}; without a source, the route is searched, then the query",
            replacement);
    }

    private PlaceholderMistake? FindInRoute(LockPlaceholder placeholder)
    {
        var mightBeInRoutePrefix = isAction && inputs?.Takes(placeholder.Path) is not false;
        if (route is not { } known || IsInRoute(known.Parameters, placeholder.Path) || mightBeInRoutePrefix)
            return null;

        var closest = Spelling.FindClosest(placeholder.Path, known.Parameters);
        return new PlaceholderMistake(
            $"has no value: the route '{known.Text}' {OwnedNames.List("parameter", known.Parameters)}",
            closest is null ? null : PlaceholderMistake.Rewrite(placeholder, "route", closest));
    }

    private PlaceholderMistake? FindInRouteOrQuery(LockPlaceholder placeholder)
    {
        if (route is not { } known || inputs is null || IsInRoute(known.Parameters, placeholder.Path) || inputs.Takes(placeholder.Path))
            return null;

        var inBody = inputs.Bodies.Any(body => BodyShape.HasValue(body, placeholder.Path.Split('.')));
        var withSource = PlaceholderMistake.Rewrite(placeholder, inBody ? "body" : "query", placeholder.Path);
        var closest = Spelling.FindClosest(placeholder.Path, [.. known.Parameters.Union(inputs.Names, StringComparer.OrdinalIgnoreCase)]);
        var replacement = closest is null ? withSource : PlaceholderMistake.Rewrite(placeholder, null, closest);
        var advice = inBody ? $"a value of the body is written {withSource}" : $"a value of the query that only the lock needs is written {withSource}";
        return new PlaceholderMistake(
            $"has no value: the route '{known.Text}' {OwnedNames.List("parameter", known.Parameters)}, "
            + $"and the handler takes no '{placeholder.Path}' from the query; {advice}",
            replacement);
    }

    private PlaceholderMistake? FindInBody(LockPlaceholder placeholder)
    {
        var path = placeholder.Path.Split('.');
        if (path.Contains("", StringComparer.Ordinal))
            return new PlaceholderMistake("has a path with an empty step; it is written {body:user.email}");
        if (inputs is null or { IsOpen: true } or { Bodies.Count: 0 } || inputs.Bodies.Any(body => BodyShape.MayHave(body, path)))
            return null;

        var bodies = string.Join(", and ", inputs.Bodies.Select(body => $"{body.Name} {OwnedNames.List("property", BodyShape.Names(body) ?? [])}"));
        var closest = path.Length == 1 && inputs.Bodies.Count == 1 ? Spelling.FindClosest(path[0], BodyShape.Names(inputs.Bodies.First()) ?? []) : null;
        return new PlaceholderMistake(
            $"is not a value that the handler reads from the body: {bodies}",
            closest is null ? null : PlaceholderMistake.Rewrite(placeholder, "body", closest));
    }

    private bool IsInRoute(IReadOnlyCollection<string> parameters, string name) =>
        parameters.Contains(name, StringComparer.OrdinalIgnoreCase)
        || (isAction && ImplicitRouteValues.Contains(name, StringComparer.OrdinalIgnoreCase));
}
