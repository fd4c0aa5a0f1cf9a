using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>
/// Binds the version in a request's <c>If-Match</c> header to a parameter of a minimal API handler:
/// <c>app.MapPut("/pages/{id}", (string id, Page page, IfMatch ifMatch, IVersionedStore store) => …store.PutAsync(id, page, ifMatch.Expected))</c>.
/// </summary>
public sealed class IfMatch
{
    private IfMatch(bool isGiven, Expected expected)
    {
        IsGiven = isGiven;
        Expected = expected;
    }

    /// <summary>Gets a value indicating whether the request has an <c>If-Match</c> header. To require it, call <c>RequireIfMatch</c>.</summary>
    public bool IsGiven { get; }

    /// <summary>
    /// Gets the condition that the entry must meet. The value is <see cref="Expected.Present"/> for <c>If-Match: *</c>. Without that header, it's
    /// <see cref="Expected.Absent"/> for a PUT, POST, or PATCH request with <c>If-None-Match: *</c>, and otherwise <see cref="Expected.Any"/>.
    /// </summary>
    public Expected Expected { get; }

    /// <summary>Reads the header. Minimal APIs call this method.</summary>
    /// <exception cref="BadHttpRequestException">The header isn't a single entity tag.</exception>
    public static ValueTask<IfMatch?> BindAsync(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var header = context.Request.Headers.IfMatch;
        if (header.Count == 0)
            return new(new IfMatch(isGiven: false, ETags.IsCreateOnly(context.Request) ? Expected.Absent : Expected.Any));

        var expected = ETags.ParseIfMatch(header) ?? throw new UnreadableIfMatchException();
        return new(new IfMatch(isGiven: true, expected));
    }
}
