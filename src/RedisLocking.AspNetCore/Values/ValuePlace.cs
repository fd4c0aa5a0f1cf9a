using System.Diagnostics;
using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using RedisLocking.Core.Attributes.Policies;

namespace RedisLocking.AspNetCore.Values;

/// <summary>A key in the route, the query, the headers or the form.</summary>
internal sealed record ValuePlace(string Source, string Key)
{
    private readonly PlaceholderSource? _source = PlaceholderSources.Find(Source);

#pragma warning disable CS8524 // Without a default arm, the compiler reports a new source that is missing here.
    /// <param name="request">The request.</param>
    /// <param name="form">Its form, if that was read.</param>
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

    /// <summary>MVC reads a form in the culture of its request, except for the fields that its tag helpers list.</summary>
    public CultureInfo CultureInMvc(IFormCollection? form) =>
        Source is "form" && form?["__Invariant"].Contains(Key, StringComparer.OrdinalIgnoreCase) is false ? CultureInfo.CurrentCulture : CultureInfo.InvariantCulture;
}
