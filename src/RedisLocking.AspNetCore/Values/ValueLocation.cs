using System.Diagnostics;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Identifies a key in the route, the query string, the headers, or the form.</summary>
internal sealed record ValueLocation(string Source, string Key)
{
    private readonly PlaceholderSource? _source = PlaceholderSources.Find(Source);

#pragma warning disable CS8524 // Without a default arm, the compiler reports a new source that is missing here.
    /// <summary>Returns the values of the key, which are empty if the request doesn't have it.</summary>
    /// <param name="request">The request.</param>
    /// <param name="form">The form of the request, or null if it wasn't read.</param>
    public StringValues Read(HttpRequest request, IFormCollection? form) => _source switch
    {
        PlaceholderSource.Route => request.RouteValues[Key] is { } value ? Convert.ToString(value, CultureInfo.InvariantCulture) : null,
        PlaceholderSource.Query => request.Query[Key],
        PlaceholderSource.Header => request.Headers[Key],
        PlaceholderSource.Form => form?[Key] ?? StringValues.Empty,
        PlaceholderSource.Cookie or PlaceholderSource.Claim or PlaceholderSource.Value or PlaceholderSource.Body or null =>
            throw new UnreachableException($"The source '{Source}' cannot be read by key."),
    };
#pragma warning restore CS8524

    /// <summary>Gets the culture that MVC uses for this value. Form fields use the request culture, unless a tag helper lists them as invariant.</summary>
    public CultureInfo GetMvcCulture(IFormCollection? form)
    {
        var isLocalized = Source is "form" && form?["__Invariant"].Contains(Key, StringComparer.OrdinalIgnoreCase) is false;
        return isLocalized ? CultureInfo.CurrentCulture : CultureInfo.InvariantCulture;
    }
}
