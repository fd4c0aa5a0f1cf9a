using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads the bytes of a JSON body, and leaves the body readable for the handler.</summary>
internal static class JsonBody
{
    /// <summary>Returns the bytes of the body, without validating the JSON syntax.</summary>
    /// <exception cref="InvalidRequestException">The content type is not JSON in UTF-8, or the body is too large or can't be read.</exception>
    public static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(HttpRequest request, int maxBytes, CancellationToken cancellationToken)
    {
        if (!IsJsonInUtf8(request))
            throw new InvalidRequestException(StatusCodes.Status415UnsupportedMediaType, "The body must be UTF-8 JSON, with a matching Content-Type header.");
        if (request.ContentLength > maxBytes)
            throw BodyBytes.CreateTooLargeException(maxBytes);

        try
        {
            return request.Body.CanSeek
                ? await BodyBytes.ReadAsync(request, maxBytes, cancellationToken).ConfigureAwait(false)
                : await PeekAsync(request, maxBytes, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException failure) when (failure is not BadHttpRequestException)
        {
            // Model binding also treats a reset connection as a bad request.
            throw new InvalidRequestException(StatusCodes.Status400BadRequest, "The body cannot be read.");
        }
    }

    // Reads a non-seekable body. A chunked or compressed body can exceed the limit while it's read, so no data is consumed from the pipe. Model binding
    // then still receives the whole body.
    private static async ValueTask<ReadOnlyMemory<byte>> PeekAsync(HttpRequest request, int maxBytes, CancellationToken cancellationToken)
    {
        var reader = PipeReader.Create(request.Body, new StreamPipeReaderOptions(leaveOpen: true));
        request.Body = reader.AsStream();

        var result = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        while (!result.IsCompleted && result.Buffer.Length <= maxBytes)
        {
            reader.AdvanceTo(consumed: result.Buffer.Start, examined: result.Buffer.End);
            result = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        }

        if (result.Buffer.Length > maxBytes)
        {
            reader.AdvanceTo(result.Buffer.Start);
            throw BodyBytes.CreateTooLargeException(maxBytes);
        }

        var bytes = result.Buffer.ToArray();
        await reader.CompleteAsync().ConfigureAwait(false);
        request.Body = new MemoryStream(bytes, writable: false);
        return bytes;
    }

    private static bool IsJsonInUtf8(HttpRequest request)
    {
        if (!MediaTypeHeaderValue.TryParse(request.ContentType, out var type))
            return false;

        var isJson = request.HasJsonContentType() || type.MediaType.Equals("text/json", StringComparison.OrdinalIgnoreCase);
        if (!isJson)
            return false;

        return type.Charset.Length == 0 || HeaderUtilities.RemoveQuotes(type.Charset).Equals(Encoding.UTF8.WebName, StringComparison.OrdinalIgnoreCase);
    }
}
