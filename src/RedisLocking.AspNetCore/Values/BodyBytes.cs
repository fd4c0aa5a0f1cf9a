using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads a request body up to a size limit, and leaves it readable for the handler.</summary>
internal static class BodyBytes
{
    private const int DefaultInitialBufferSize = 1024;

    // Limits the initial allocation, because a client can declare a large Content-Length without sending the body.
    private const int MaxInitialBufferSize = 1024 * 1024;

    /// <summary>Reads the whole body, and then rewinds it or replaces it with a copy.</summary>
    /// <exception cref="InvalidRequestException">The body is larger than the limit.</exception>
    public static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(HttpRequest request, int maxBytes, CancellationToken cancellationToken)
    {
        if (request.ContentLength > maxBytes)
            throw CreateTooLargeException(maxBytes);

        var body = request.Body;
        var start = body.CanSeek ? body.Position : 0;
        try
        {
            var bytes = await ReadAsync(body, maxBytes, request.ContentLength, cancellationToken).ConfigureAwait(false);
            if (!body.CanSeek)
                request.Body = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false);
            return bytes;
        }
        finally
        {
            if (body.CanSeek)
                body.Position = start;
        }
    }

    private static async ValueTask<ArraySegment<byte>> ReadAsync(Stream body, int maxBytes, long? length, CancellationToken cancellationToken)
    {
        // Allocate one extra byte, so that the end of the stream is detected without growing the buffer.
        var maxInitialLength = Math.Min(maxBytes, MaxInitialBufferSize);
        var initialLength = (int)Math.Min(length ?? DefaultInitialBufferSize, maxInitialLength);
        var buffer = new byte[initialLength + 1];
        var filled = 0;
        while (true)
        {
            var bytesRead = await body.ReadAsync(buffer.AsMemory(filled), cancellationToken).ConfigureAwait(false);
            if (bytesRead == 0)
                break;

            filled += bytesRead;
            if (filled > maxBytes)
                throw CreateTooLargeException(maxBytes);
            if (filled == buffer.Length)
            {
                // A decompressed body can be longer than its Content-Length. The buffer can then grow up to the limit.
                var maxLength = length >= filled ? length.Value : maxBytes;
                Array.Resize(ref buffer, (int)Math.Min(buffer.Length * 2L, maxLength + 1));
            }
        }

        return new ArraySegment<byte>(buffer, 0, filled);
    }

    public static InvalidRequestException CreateTooLargeException(int maxBytes) =>
        new(StatusCodes.Status413PayloadTooLarge, $"The body must not be larger than {maxBytes} bytes.");
}
