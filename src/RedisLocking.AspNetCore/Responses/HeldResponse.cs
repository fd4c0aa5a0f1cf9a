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
/// response without a length (<see cref="HeldFlush"/>).
/// </remarks>
internal sealed class HeldResponse : IHttpResponseBodyFeature
{
    // At most this many bytes of the last write are deferred. The limit bounds memory use and still keeps a small response in one packet.
    private const int LongestEnd = 16 * 1024;

    private readonly HttpContext _context;
    private readonly IHttpResponseBodyFeature _inner;
    private readonly TimeProvider _time;
    private HeldStream? _stream;
    private HeldWriter? _writer;
    private long _written;
    private bool _flushIsHeld;
    private bool _completionIsHeld;
    private HeldFlush? _firstFlush;
    private bool _isStream;

    private HeldResponse(HttpContext context, IHttpResponseBodyFeature inner, TimeProvider time)
    {
        _context = context;
        _inner = inner;
        _time = time;
    }

    public Stream Stream => _stream ??= new HeldStream(this, _inner.Stream);

    public PipeWriter Writer => _writer ??= new HeldWriter(this, _inner.Writer);

    /// <summary>
    /// Gets a value indicating whether the body is discarded because this is a HEAD request. Kestrel discards it only after the response has started.
    /// </summary>
    public bool DropsBody => HttpMethods.IsHead(_context.Request.Method);

    private HttpResponse Response => _context.Response;

    private bool HasNoBody =>
        DropsBody
        || Response.ContentLength == 0
        || Response.StatusCode is StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent or StatusCodes.Status304NotModified;

    // Kestrel sends unflushed data when the response completes, except over HTTP/3. That isn't guaranteed if other middleware has replaced the body.
    private bool FlushesItself =>
        HttpProtocol.IsHttp11(_context.Request.Protocol) && _inner.GetType().Assembly == typeof(KestrelServer).Assembly;

    public static HeldResponse HoldEndOf(HttpContext context, TimeProvider time)
    {
        var held = new HeldResponse(context, context.Features.GetRequiredFeature<IHttpResponseBodyFeature>(), time);
        context.Features.Set<IHttpResponseBodyFeature>(held);
        return held;
    }

    /// <summary>Records that the endpoint has finished writing. A deferred flush now waits for the end of the response.</summary>
    public void OnEndpointReturned() => _firstFlush?.End();

    /// <summary>Restores the original response body feature and sends the deferred end.</summary>
    public async ValueTask LetGoAsync()
    {
        _context.Features.Set(_inner);
        if (_flushIsHeld)
            await _inner.Writer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        if (_completionIsHeld)
            await _inner.CompleteAsync().ConfigureAwait(false);
    }

    public void DisableBuffering() => AsItComes(_inner).DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) =>
        HasNoBody ? Task.CompletedTask : _inner.StartAsync(cancellationToken);

    // A file with a known length is written through the stream, so that its end is also deferred.
    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        Response.ContentLength is null && !HasNoBody
            ? AsItComes(_inner).SendFileAsync(path, offset, count, cancellationToken)
            : SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    public Task CompleteAsync()
    {
        _completionIsHeld = true;
        return Task.CompletedTask;
    }

    /// <summary>Adds the size of the next write to the total, and returns whether that write completes the response.</summary>
    public bool Ends(long bytes)
    {
        _written += bytes;
        return HasNoBody || _written >= Response.ContentLength;
    }

    /// <summary>Returns whether a flush is deferred, because the whole response has been written or the first flush is still pending.</summary>
    public bool HoldsFlush() => (_flushIsHeld |= Ends(0)) || _firstFlush is { IsHeld: true };

    /// <summary>Returns whether the response has no content length and the data written so far might be all of it.</summary>
    public bool MayBeAll() =>
        !_isStream && _firstFlush is null && Response.ContentLength is null && _written is > 0 and <= LongestEnd && FlushesItself;

    /// <summary>Writes data that might be the rest of the response, and defers the flush.</summary>
    public async ValueTask HoldFirstFlushAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellationToken)
    {
        // Start the response before the delay. Otherwise, callbacks that set headers would run on the timer's thread, concurrently with the endpoint.
        await StartAsync(cancellationToken).ConfigureAwait(false);
        _inner.Writer.Write(rest.Span);
        if (Response.ContentLength is null)
            _firstFlush = new HeldFlush(_inner.Writer, _time);
        else if (!HoldsFlush())
            await AsItComes(_inner.Writer).FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sends any deferred flush, because another write shows that the response wasn't complete. Returns <paramref name="inner"/>.</summary>
    public T WritesOn<T>(T inner)
    {
        _firstFlush?.Send();
        return inner;
    }

    /// <summary>Switches to streaming, so that data is sent as it's written. Returns <paramref name="inner"/>.</summary>
    public T AsItComes<T>(T inner)
    {
        _isStream = true;
        return WritesOn(inner);
    }

    /// <summary>Returns how many bytes of a final write with the specified length are sent immediately.</summary>
    public int GoesOut(int length) => HasNoBody ? 0 : Math.Max(0, length - LongestEnd);

    /// <summary>Writes the end of the response without flushing it.</summary>
    public async ValueTask HoldAsync(ReadOnlyMemory<byte> end, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken).ConfigureAwait(false);
        Hold(end.Span);
    }

    /// <inheritdoc cref="HoldAsync"/>
    public void Hold(ReadOnlySpan<byte> end)
    {
        if (!DropsBody)
            _inner.Writer.Write(end);
        _flushIsHeld = true;
    }
}
