using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads the bytes of a JSON body. The handler can read it again.</summary>
internal static class JsonBody
{
    /// <exception cref="UnusableRequestException">The content type is not JSON in UTF-8, or the body is larger than the limit.</exception>
    public static ValueTask<ReadOnlyMemory<byte>> ReadAsync(HttpRequest request, int maxBytes, CancellationToken cancellationToken) =>
        IsJsonInUtf8(request)
            ? BodyBytes.ReadAsync(request, maxBytes, cancellationToken)
            : throw new UnusableRequestException(StatusCodes.Status415UnsupportedMediaType, "The body must be JSON in UTF-8, with a content type that says so.");

    private static bool IsJsonInUtf8(HttpRequest request) =>
        MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
        && (request.HasJsonContentType() || type.MediaType.Equals("text/json", StringComparison.OrdinalIgnoreCase))
        && (type.Charset.Length == 0 || HeaderUtilities.RemoveQuotes(type.Charset).Equals(Encoding.UTF8.WebName, StringComparison.OrdinalIgnoreCase));
}
