using System.Globalization;
using System.Security.Claims;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.Primitives;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads the value of one placeholder from a request.</summary>
internal abstract class RequestValue(LockPlaceholder placeholder)
{
    private const string Sources = "route, query, header, claim, form and body; without a source, the route is searched first, then the query";

    protected LockPlaceholder Placeholder => placeholder;

    protected string Name => placeholder.Path;

    /// <summary>Creates the reader for a placeholder.</summary>
    /// <exception cref="FormatException">The source is unknown, or the route does not have the parameter.</exception>
    public static RequestValue Of(LockTemplate template, LockPlaceholder placeholder, RoutePattern? route, JsonSerializerOptions json)
    {
        // A fallback or a dynamic route gives every action a second endpoint, whose route is not known before a request.
        var isInRoute = route is null || route.GetParameter(placeholder.Path) is not null || route.RequiredValues.ContainsKey(placeholder.Path);
        return placeholder.Source switch
        {
            null when isInRoute => new FromRouteOrQuery(placeholder),
            null or "query" => new FromQuery(placeholder),
            "route" when isInRoute => new FromRoute(placeholder),
            "route" => throw Mistake($"but the route '{route?.RawText}' has no parameter of that name"),
            "header" => new FromHeader(placeholder),
            "claim" => new FromClaim(placeholder),
            "form" => new FromForm(placeholder),
            "body" when placeholder.Path.Split('.').Contains("") => throw Mistake("whose path has an empty step. Write it as {body:user.email}"),
            "body" => new FromBody(placeholder, json),
            _ => throw Mistake($"whose source '{placeholder.Source}' is unknown; the sources are {Sources}"),
        };

        FormatException Mistake(string what) => new($"The lock template '{template}' has the placeholder {placeholder}, {what}.");
    }

    /// <summary>The value as it was sent. Null if there is none.</summary>
    /// <param name="context">The request.</param>
    /// <param name="body">The bytes of the body, if a placeholder of the endpoint reads it.</param>
    public abstract string? Read(HttpContext context, ReadOnlyMemory<byte> body);

    // If there are several values, it depends on the handler's binding which one it uses. None of them can name the lock.
    private string? Single(StringValues values) =>
        values.Count <= 1 ? values.ToString() : throw new LockTemplateValueException(placeholder, "occurs more than once");

    private string? RouteValue(HttpContext context) =>
        context.Request.RouteValues.TryGetValue(Name, out var value) ? Convert.ToString(value, CultureInfo.InvariantCulture) : null;

    private string? QueryValue(HttpContext context) => Single(context.Request.Query[Name]);

    private sealed class FromRoute(LockPlaceholder placeholder) : RequestValue(placeholder)
    {
        public override string? Read(HttpContext context, ReadOnlyMemory<byte> body) => RouteValue(context);
    }

    private sealed class FromRouteOrQuery(LockPlaceholder placeholder) : RequestValue(placeholder)
    {
        public override string? Read(HttpContext context, ReadOnlyMemory<byte> body) => RouteValue(context) ?? QueryValue(context);
    }

    private sealed class FromQuery(LockPlaceholder placeholder) : RequestValue(placeholder)
    {
        public override string? Read(HttpContext context, ReadOnlyMemory<byte> body) => QueryValue(context);
    }

    private sealed class FromHeader(LockPlaceholder placeholder) : RequestValue(placeholder)
    {
        public override string? Read(HttpContext context, ReadOnlyMemory<byte> body) => Single(context.Request.Headers[Name]);
    }

    private sealed class FromForm(LockPlaceholder placeholder) : RequestValue(placeholder)
    {
        public override string? Read(HttpContext context, ReadOnlyMemory<byte> body) => Single(context.Request.Form[Name]);
    }

    private sealed class FromClaim(LockPlaceholder placeholder) : RequestValue(placeholder)
    {
        // JWT handlers rename 'sub' by default.
        private readonly string? _renamed = placeholder.Path == "sub" ? ClaimTypes.NameIdentifier : null;

        public override string? Read(HttpContext context, ReadOnlyMemory<byte> body)
        {
            var values = Claims(context.User, Name);
            return Single(values.Count == 0 && _renamed is not null ? Claims(context.User, _renamed) : values);
        }

        private static StringValues Claims(ClaimsPrincipal user, string type) =>
            new([.. user.FindAll(type).Select(claim => claim.Value)]);
    }

    private sealed class FromBody(LockPlaceholder placeholder, JsonSerializerOptions json) : RequestValue(placeholder)
    {
        private readonly JsonValue _value = new(placeholder, json);

        public override string? Read(HttpContext context, ReadOnlyMemory<byte> body) => _value.Read(body.Span);
    }
}
