using System.Globalization;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using RedisLocking.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads the value of one placeholder from a request.</summary>
/// <param name="placeholder">The placeholder.</param>
/// <param name="binding">How the handler gets the value. Null if that is unknown.</param>
internal abstract class RequestValue(LockPlaceholder placeholder, Binding? binding)
{
    private const string Sources = "route, query, header, claim, form and body; without a source, the route is searched first, then the query";

    public LockPlaceholder Placeholder => placeholder;

    /// <summary>Whether two spellings of one value may take two locks. A modifier that changes text says that the value is text.</summary>
    public bool HasUnknownType => binding is null && placeholder.Modifiers.All(static modifier => modifier is "hash");

    protected string Name => placeholder.Path;

    /// <summary>Creates the reader for a placeholder.</summary>
    /// <exception cref="FormatException">The source is unknown, or the route does not have the parameter.</exception>
    public static RequestValue Of(LockTemplate template, LockPlaceholder placeholder, EndpointBindings bindings)
    {
        // A fallback or a dynamic route gives every action a second endpoint, whose route is not known before a request.
        var (route, path) = (bindings.Route, placeholder.Path);
        var isInRoute = route is null || route.GetParameter(path) is not null || route.RequiredValues.ContainsKey(path);
        return placeholder.Source switch
        {
            null when isInRoute => new FromRouteOrQuery(placeholder, bindings.Find("route", path) ?? bindings.Find("query", path)),
            null or "query" => new FromQuery(placeholder, bindings.Find("query", path)),
            "route" when isInRoute => new FromRoute(placeholder, bindings.Find("route", path)),
            "route" => throw Mistake($"but the route '{route?.RawText}' has no parameter of that name"),
            "header" => new FromHeader(placeholder, bindings.Find("header", path)),
            "claim" => new FromClaim(placeholder),
            "form" => new FromForm(placeholder, bindings.Find("form", path), bindings.IsMvc),
            "body" when path.Split('.').Contains("") => throw Mistake("whose path has an empty step. Write it as {body:user.email}"),
            "body" => new FromBody(placeholder, bindings.Find("body", path), new JsonValue(placeholder, bindings.Json)),
            _ => throw Mistake($"whose source '{placeholder.Source}' is unknown; the sources are {Sources}"),
        };

        FormatException Mistake(string what) => new($"The lock template '{template}' has the placeholder {placeholder}, {what}.");
    }

    /// <param name="context">The request.</param>
    /// <param name="body">The bytes of the body, if a placeholder of the endpoint reads it.</param>
    public PlaceholderValue Read(HttpContext context, ReadOnlyMemory<byte> body) =>
        ReadSent(context, body) is { } sent && !string.IsNullOrWhiteSpace(sent.Text) ? new(binding?.TextOf(sent) ?? sent.Text, sent.Text) : default;

    /// <summary>Returns null if there is no value.</summary>
    protected abstract SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body);

    private static SentText? Invariant(string? text) => text is null ? null : new SentText(text, CultureInfo.InvariantCulture);

    // If there are several values, it depends on the handler's binding which one it uses. None of them can name the lock.
    private string Single(StringValues values) =>
        values.Count <= 1 ? values.ToString() : throw new LockTemplateValueException(placeholder, "occurs more than once");

    private string? RouteValue(HttpContext context) =>
        context.Request.RouteValues.TryGetValue(Name, out var value) ? Convert.ToString(value, CultureInfo.InvariantCulture) : null;

    private string QueryValue(HttpContext context) => Single(context.Request.Query[Name]);

    private sealed class FromRoute(LockPlaceholder placeholder, Binding? binding) : RequestValue(placeholder, binding)
    {
        protected override SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body) => Invariant(RouteValue(context));
    }

    private sealed class FromRouteOrQuery(LockPlaceholder placeholder, Binding? binding) : RequestValue(placeholder, binding)
    {
        protected override SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body) => Invariant(RouteValue(context) ?? QueryValue(context));
    }

    private sealed class FromQuery(LockPlaceholder placeholder, Binding? binding) : RequestValue(placeholder, binding)
    {
        protected override SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body) => Invariant(QueryValue(context));
    }

    private sealed class FromHeader(LockPlaceholder placeholder, Binding? binding) : RequestValue(placeholder, binding)
    {
        protected override SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body) => Invariant(Single(context.Request.Headers[Name]));
    }

    private sealed class FromForm(LockPlaceholder placeholder, Binding? binding, bool isMvc) : RequestValue(placeholder, binding)
    {
        private readonly string _withoutModel = placeholder.Path[(placeholder.Path.IndexOf('.') + 1)..];

        protected override SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body)
        {
            // MVC would find the value under these keys too, so the request must not go on as one without a value.
            var (form, query) = (context.Request.Form, context.Request.Query);
            if (isMvc && !form.ContainsKey(Name) && (form.ContainsKey(_withoutModel) || query.ContainsKey(Name) || query.ContainsKey(_withoutModel)))
                throw new LockTemplateValueException(Placeholder, "is missing or empty");

            // MVC reads a form in the request's culture, except for the fields that its tag helpers list.
            var hasCulture = isMvc && !form["__Invariant"].Contains(Name, StringComparer.OrdinalIgnoreCase);

            // A checkbox that is set also sends the hidden field beside it, and MVC reads the first value.
            var sent = isMvc && form[Name] is ["true", "false"] ? "true" : Single(form[Name]);
            return new SentText(sent, hasCulture ? CultureInfo.CurrentCulture : CultureInfo.InvariantCulture);
        }
    }

    private sealed class FromClaim(LockPlaceholder placeholder) : RequestValue(placeholder, Binding.AsSent)
    {
        // JWT handlers rename 'sub' by default.
        private readonly string? _renamed = placeholder.Path == "sub" ? ClaimTypes.NameIdentifier : null;

        protected override SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body)
        {
            var values = Claims(context.User, Name);
            return Invariant(Single(values.Count == 0 && _renamed is not null ? Claims(context.User, _renamed) : values));
        }

        private static StringValues Claims(ClaimsPrincipal user, string type) =>
            new([.. user.FindAll(type).Select(claim => claim.Value)]);
    }

    private sealed class FromBody(LockPlaceholder placeholder, Binding? binding, JsonValue value) : RequestValue(placeholder, binding)
    {
        protected override SentText? ReadSent(HttpContext context, ReadOnlyMemory<byte> body) => value.Read(body.Span);
    }
}
