using System.Diagnostics;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Identifies a key in the route, the query string, the headers, or the form.</summary>
/// <param name="Source">The name of the source, as in a placeholder.</param>
/// <param name="Key">The key in that source.</param>
internal sealed record ValueLocation(string Source, string Key)
{
    /// <summary>Returns the values of the key, which are empty if the request doesn't have it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="form">The form of the request, or null if it wasn't read.</param>
    public StringValues Read(HttpRequest request, IFormCollection? form) => Source switch
    {
        "route" => request.RouteValues[Key] is { } value ? Convert.ToString(value, CultureInfo.InvariantCulture) : null,
        "query" => request.Query[Key],
        "header" => request.Headers[Key],
        "form" => form?[Key] ?? StringValues.Empty,
        _ => throw new UnreachableException($"The source '{Source}' cannot be read by key."),
    };

    /// <summary>Gets the culture that MVC uses for this value. Form fields use the request culture, unless a tag helper lists them as invariant.</summary>
    public CultureInfo GetMvcCulture(IFormCollection? form)
    {
        var isLocalized = Source is "form" && form?["__Invariant"].Contains(Key, StringComparer.OrdinalIgnoreCase) is false;
        return isLocalized ? CultureInfo.CurrentCulture : CultureInfo.InvariantCulture;
    }
}
