using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace RedisLocking.AspNetCore.Values;

/// <summary>A key in the route, the query, the headers or the form.</summary>
internal sealed record ValuePlace(string Source, string Key)
{
    /// <param name="request">The request.</param>
    /// <param name="form">Its form, if that was read.</param>
    public StringValues Read(HttpRequest request, IFormCollection? form) => Source switch
    {
        "route" => request.RouteValues[Key] is { } value ? Convert.ToString(value, CultureInfo.InvariantCulture) : null,
        "query" => request.Query[Key],
        "header" => request.Headers[Key],
        _ => form?[Key] ?? StringValues.Empty,
    };

    /// <summary>MVC reads a form in the culture of its request, except for the fields that its tag helpers list.</summary>
    public CultureInfo CultureInMvc(IFormCollection? form) =>
        Source is "form" && form?["__Invariant"].Contains(Key, StringComparer.OrdinalIgnoreCase) is false ? CultureInfo.CurrentCulture : CultureInfo.InvariantCulture;
}
