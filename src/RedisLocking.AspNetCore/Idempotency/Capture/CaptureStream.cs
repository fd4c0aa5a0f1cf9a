using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using RedisLocking.AspNetCore.Responses;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Buffers a response body in memory. A body that is too large, or an event stream, is forwarded to the client as it's written.</summary>
/// <param name="response">The response whose body is written.</param>
/// <param name="inner">The original body, to which data is forwarded.</param>
/// <param name="head">The status and headers of the captured response. The first write runs their <c>OnStarting</c> callbacks.</param>
/// <param name="maxBytes">The maximum size of a buffered body, in bytes.</param>
/// <param name="onStream">A callback that is invoked when the response switches to streaming. It can throw to prevent the forwarding.</param>
internal sealed class CaptureStream(HttpResponse response, IHttpResponseBodyFeature inner, CapturedResponseFeature head, int maxBytes, Action? onStream)
    : WriteOnlyStream
{
    private const string EventStreamContentType = "text/event-stream";

    private readonly MemoryStream _buffer = new();

    /// <summary>Gets a value indicating whether part of the response has been forwarded to the client.</summary>
    public bool IsForwarded { get; private set; }

    /// <summary>Gets a value indicating whether the response has switched to streaming. It can be true before any data has been forwarded.</summary>
    public bool IsStream { get; private set; }

    /// <summary>
    /// Gets a value indicating whether the response is buffered and expected to remain so. If true, the client can't receive the complete response
    /// until the capturing middleware sends the buffer.
    /// </summary>
    public bool DefersEnd => !MustForward && !IsDeclaredLengthTooLarge;

    public ReadOnlyMemory<byte> BufferedBytes => _buffer.GetBuffer().AsMemory(0, (int)_buffer.Length);

    private bool MustForward => HasStreamedBody || _buffer.Length > maxBytes;

    // A response such as 204 No Content has nothing to stream, so it's stored like any other. Kestrel rejects even an empty write to it.
    private bool HasStreamedBody => (IsStream || HasEventStreamContentType) && StoredResponse.StatusAllowsBody(response.StatusCode);

    private bool IsDeclaredLengthTooLarge => response.ContentLength > maxBytes;

    private bool HasEventStreamContentType => response.ContentType?.StartsWith(EventStreamContentType, StringComparison.OrdinalIgnoreCase) is true;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (IsForwarded)
        {
            await inner.Stream.WriteAsync(buffer, cancellationToken).ConfigureAwait(false);
            return;
        }

        await head.StartAsync().ConfigureAwait(false);
        _buffer.Write(buffer.Span);
        await ForwardIfNeededAsync(cancellationToken).ConfigureAwait(false);
    }

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        await head.StartAsync().ConfigureAwait(false);
        await ForwardIfNeededAsync(cancellationToken).ConfigureAwait(false);
        if (IsForwarded)
            await inner.Stream.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Switches to streaming, so that each write reaches the client immediately.</summary>
    public void StartStreaming()
    {
        IsStream = true;
        onStream?.Invoke();
    }

    /// <summary>Forwards the buffered data if the response has turned out to be a stream or too large to store.</summary>
    public async ValueTask ForwardIfNeededAsync(CancellationToken cancellationToken)
    {
        if (IsForwarded || !MustForward)
            return;

        StartStreaming(); // The callback throws if streaming isn't allowed.
        IsForwarded = true;
        head.FreezeIfStarted();
        await inner.Stream.WriteAsync(BufferedBytes, cancellationToken).ConfigureAwait(false);
        _buffer.SetLength(0);
    }

    // A synchronous write can't forward the buffered data. The next asynchronous call does that.
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        head.StartAsync().GetAwaiter().GetResult();
        if (IsForwarded)
            inner.Stream.Write(buffer);
        else
            _buffer.Write(buffer);
    }

    public override void Flush()
    {
        head.StartAsync().GetAwaiter().GetResult();
        if (IsForwarded)
            inner.Stream.Flush();
    }
}
