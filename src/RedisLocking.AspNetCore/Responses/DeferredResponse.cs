using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace RedisLocking.AspNetCore.Responses;

/// <summary>
/// Defers the end of a response until the lock is released, so that a client that has received a complete response never conflicts with its own lock.
/// Everything before the end is sent as it's written. A small response is deferred entirely.
/// </summary>
/// <remarks>
/// If there's no <c>Content-Length</c>, the web server sends the end after all middleware has returned. This class therefore defers only the last
/// part of a response with a known length, the headers of a response without a body, an explicit completion, and, briefly, the first flush of a
/// response without a length (<see cref="DeferredFlush"/>).
/// </remarks>
internal sealed class DeferredResponse : IHttpResponseBodyFeature
{
    // At most this many bytes of the last write are deferred. The limit bounds memory use and still keeps a small response in one packet.
    private const int MaxDeferredBytes = 16 * 1024;

    private readonly HttpContext _context;
    private readonly IHttpResponseBodyFeature _inner;
    private readonly TimeProvider _time;
    private DeferredResponseStream? _stream;
    private DeferredResponseWriter? _writer;
    private long _bytesWritten;
    private bool _isFlushDeferred;
    private bool _isCompletionDeferred;
    private DeferredFlush? _firstFlush;
    private bool _isStreaming;

    private DeferredResponse(HttpContext context, IHttpResponseBodyFeature inner, TimeProvider time)
    {
        _context = context;
        _inner = inner;
        _time = time;
    }

    public Stream Stream => _stream ??= new DeferredResponseStream(this, _inner.Stream);

    public PipeWriter Writer => _writer ??= new DeferredResponseWriter(this, _inner.Writer);

    /// <summary>
    /// Gets a value indicating whether the body is discarded because this is a HEAD request. Kestrel discards it only after the response has started.
    /// </summary>
    public bool DropsBody => HttpMethods.IsHead(_context.Request.Method);

    /// <summary>Gets a value indicating whether the recorded writes complete the response.</summary>
    public bool IsFullyWritten => HasNoBody || _bytesWritten >= Response.ContentLength;

    private HttpResponse Response => _context.Response;

    private bool HasNoBody =>
        DropsBody
        || Response.ContentLength == 0
        || Response.StatusCode is StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent or StatusCodes.Status304NotModified;

    // Kestrel sends unflushed data when the response completes, except over HTTP/3. That isn't guaranteed if other middleware has replaced the body.
    // HTTP/2 is excluded too, because deferring the first flush saves a packet only with HTTP/1.1 (see DeferredFlush).
    private bool FlushesOnCompletion =>
        HttpProtocol.IsHttp11(_context.Request.Protocol) && _inner.GetType().Assembly == typeof(KestrelServer).Assembly;

    public static DeferredResponse Attach(HttpContext context, TimeProvider time)
    {
        var deferred = new DeferredResponse(context, context.Features.GetRequiredFeature<IHttpResponseBodyFeature>(), time);
        context.Features.Set<IHttpResponseBodyFeature>(deferred);
        return deferred;
    }

    /// <summary>Records that the endpoint has finished writing. A deferred flush now waits for the end of the response.</summary>
    public void OnEndpointReturned() => _firstFlush?.End();

    /// <summary>Restores the original response body feature and sends the deferred end.</summary>
    public async ValueTask SendEndAsync()
    {
        _context.Features.Set(_inner);
        if (_isFlushDeferred)
            await _inner.Writer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        if (_isCompletionDeferred)
            await _inner.CompleteAsync().ConfigureAwait(false);
    }

    public void DisableBuffering()
    {
        StartStreaming();
        _inner.DisableBuffering();
    }

    public Task StartAsync(CancellationToken cancellationToken = default) =>
        HasNoBody ? Task.CompletedTask : _inner.StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default)
    {
        // A file with a known length is written through the stream, so that its end is also deferred.
        if (Response.ContentLength is not null || HasNoBody)
            return SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

        StartStreaming();
        return _inner.SendFileAsync(path, offset, count, cancellationToken);
    }

    public Task CompleteAsync()
    {
        _isCompletionDeferred = true;
        return Task.CompletedTask;
    }

    /// <summary>Adds the size of a write to the total that <see cref="IsFullyWritten"/> compares with the content length.</summary>
    public void RecordWrite(long bytes) => _bytesWritten += bytes;

    /// <summary>Defers a flush if the whole response has been written or the first flush is still pending. Returns whether it was deferred.</summary>
    public bool TryDeferFlush()
    {
        _isFlushDeferred |= IsFullyWritten;
        return _isFlushDeferred || _firstFlush is { IsPending: true };
    }

    /// <summary>Returns whether the response has no content length and the data written so far might be all of it.</summary>
    public bool MightBeComplete()
    {
        var isBeforeFirstFlush = !_isStreaming && _firstFlush is null;
        var isSmall = _bytesWritten is > 0 and <= MaxDeferredBytes;
        return isBeforeFirstFlush && Response.ContentLength is null && isSmall && FlushesOnCompletion;
    }

    /// <summary>Writes data that might be the rest of the response, and defers the flush.</summary>
    public async ValueTask DeferFirstFlushAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellationToken)
    {
        // Start the response before the delay. Otherwise, callbacks that set headers would run on the timer's thread, concurrently with the endpoint.
        await StartAsync(cancellationToken).ConfigureAwait(false);
        _inner.Writer.Write(rest.Span);
        if (Response.ContentLength is null)
        {
            _firstFlush = new DeferredFlush(_inner.Writer, _time);
            return;
        }

        // A callback set the content length when the response started, so it's now known whether the response is complete.
        if (TryDeferFlush())
            return;

        StartStreaming();
        await _inner.Writer.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sends the deferred first flush, if any, because another write shows that the response wasn't complete.</summary>
    public void PrepareForWrite() => _firstFlush?.Send();

    /// <summary>Switches to streaming, so that data is sent as it's written.</summary>
    public void StartStreaming()
    {
        _isStreaming = true;
        PrepareForWrite();
    }

    /// <summary>Returns how many bytes of a final write with the specified length are sent immediately.</summary>
    public int GetImmediateLength(int length) => HasNoBody ? 0 : Math.Max(0, length - MaxDeferredBytes);

    /// <summary>Writes the end of the response without flushing it.</summary>
    public async ValueTask WriteDeferredAsync(ReadOnlyMemory<byte> end, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken).ConfigureAwait(false);
        WriteDeferred(end.Span);
    }

    /// <inheritdoc cref="WriteDeferredAsync"/>
    public void WriteDeferred(ReadOnlySpan<byte> end)
    {
        if (!DropsBody)
            _inner.Writer.Write(end);
        _isFlushDeferred = true;
    }
}
