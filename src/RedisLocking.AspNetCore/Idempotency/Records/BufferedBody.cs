using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Values;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Buffers a request body up to a size limit, so that it can be hashed and then read again by the handler. ASP.NET Core buffers a large body in a
/// temporary file.
/// </summary>
internal sealed class BufferedBody
{
    // The number of bytes that are buffered in memory. With a threshold of 1 MB or less, FileBufferingReadStream would rent a buffer of that size for
    // each request. With a larger threshold, it grows its buffer as needed.
    private const int MemoryThreshold = (1024 * 1024) + 1;

    // A body that is known to be large goes to the file almost immediately.
    private const int LargeBodyMemoryThreshold = 4096;

    private static readonly Lazy<bool> HasTemporaryFiles = new(CanCreateTemporaryFile);

    private readonly Stream _stream;
    private readonly long _startPosition;
    private readonly int _maxBytes;
    private readonly CancellationToken _requestAborted;
    private int? _length; // Null until the whole body has been received.

    private BufferedBody(Stream stream, int maxBytes, CancellationToken requestAborted)
    {
        _stream = stream;
        _startPosition = stream.Position;
        _maxBytes = maxBytes;
        _requestAborted = requestAborted;
    }

    /// <summary>Enables buffering for the request, unless other middleware has already done so.</summary>
    /// <exception cref="InvalidRequestException">The <c>Content-Length</c> exceeds the limit.</exception>
    public static BufferedBody Create(HttpRequest request, int maxBytes)
    {
        if (request.ContentLength > maxBytes)
            throw BodyBytes.CreateTooLargeException(maxBytes);

        BufferedUploadFeature.AttachIfUnbuffered(request);
        request.EnableBuffering(GetMemoryThreshold(request.ContentLength, maxBytes));
        return new BufferedBody(request.Body, maxBytes, request.HttpContext.RequestAborted);
    }

    /// <summary>Moves to the start of the body, and returns its stream. Read the stream directly only after <see cref="GetLengthAsync"/>.</summary>
    public Stream Rewind()
    {
        _stream.Position = _startPosition;
        return _stream;
    }

    /// <summary>Reads the next block, and returns 0 at the end of the body.</summary>
    /// <exception cref="InvalidRequestException">The body exceeds the limit.</exception>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        // After the whole body has been received, reading no longer depends on the client, so a disconnect doesn't cancel it.
        var cancellationToken = _length is null ? _requestAborted : CancellationToken.None;
        var bytesRead = await _stream.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        var totalBytes = _stream.Position - _startPosition;
        if (totalBytes > _maxBytes)
            throw BodyBytes.CreateTooLargeException(_maxBytes);
        if (bytesRead == 0)
            _length = (int)totalBytes;
        return bytesRead;
    }

    /// <summary>Receives the whole body if necessary, and returns its length.</summary>
    /// <exception cref="InvalidRequestException">The body exceeds the limit.</exception>
    public async ValueTask<int> GetLengthAsync()
    {
        if (_length is { } knownLength)
            return knownLength;

        using var block = new RentedBlock();
        while (_length is null)
            _ = await ReadAsync(block.Bytes).ConfigureAwait(false); // Sets the length at the end of the body.
        return _length.Value;
    }

    /// <summary>Copies the whole body into memory, for a format that can't be hashed sequentially.</summary>
    /// <exception cref="InvalidRequestException">The body exceeds the limit.</exception>
    public async ValueTask<byte[]> ToArrayAsync()
    {
        var length = await GetLengthAsync().ConfigureAwait(false);
        var bytes = new byte[length];
        await Rewind().ReadExactlyAsync(bytes, CancellationToken.None).ConfigureAwait(false);
        return bytes;
    }

    private static int GetMemoryThreshold(long? contentLength, int maxBytes)
    {
        // A container with a read-only file system might have no temporary folder. Its requests must still succeed.
        var mayUseFile = maxBytes >= MemoryThreshold && HasTemporaryFiles.Value;
        if (!mayUseFile)
            return int.MaxValue;

        return contentLength > MemoryThreshold ? LargeBodyMemoryThreshold : MemoryThreshold;
    }

    private static bool CanCreateTemporaryFile()
    {
        // ASP.NET Core selects the folder in the same way.
        var folder = Environment.GetEnvironmentVariable("ASPNETCORE_TEMP") ?? Path.GetTempPath();
        try
        {
            File.Create(Path.Combine(folder, Path.GetRandomFileName()), bufferSize: 1, FileOptions.DeleteOnClose).Dispose();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
