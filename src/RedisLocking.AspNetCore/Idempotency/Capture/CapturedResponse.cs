using System.Collections.ObjectModel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using RedisLocking.AspNetCore.Endpoints;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Buffers a response until it's stored, so that a client never receives a response that a duplicate request wouldn't receive.</summary>
/// <remarks>
/// The head of a response is its status and headers. A stream or an oversized body can't be stored, so it's forwarded to the client as it's written.
/// </remarks>
internal sealed class CapturedResponse : StreamResponseBodyFeature
{
    // These headers are specific to a connection or a point in time. The web server sets them for each response.
    private static readonly HashSet<string> ConnectionHeaders = new(
        ["Alt-Svc", "Connection", "Content-Length", "Date", "Keep-Alive", "Proxy-Connection", "Server", "Trailer", "Transfer-Encoding", "Upgrade"],
        StringComparer.OrdinalIgnoreCase);

    private readonly HttpContext _context;
    private readonly IHttpResponseBodyFeature _innerBody;
    private readonly IHttpResponseFeature _innerHead;
    private readonly CapturedResponseFeature _head;
    private readonly CaptureStream _stream;
    private readonly IReadOnlyDictionary<string, StringValues> _originalHeaders;
    private readonly int _originalStatus;

    private CapturedResponse(
        HttpContext context, IHttpResponseBodyFeature innerBody, IHttpResponseFeature innerHead, CapturedResponseFeature head, CaptureStream stream)
        : base(stream, innerBody)
    {
        _context = context;
        _innerBody = innerBody;
        _innerHead = innerHead;
        _head = head;
        _stream = stream;
        _originalStatus = innerHead.StatusCode;
        _originalHeaders = innerHead.Headers.Count == 0
            ? ReadOnlyDictionary<string, StringValues>.Empty
            : new Dictionary<string, StringValues>(innerHead.Headers, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Gets a value indicating whether part of the response has been forwarded to the client.</summary>
    public bool IsForwarded => _stream.IsForwarded;

    /// <summary>Gets a value indicating whether the response is streamed to the client instead of buffered.</summary>
    public bool IsStream => _stream.IsStream;

    /// <summary>Gets a value indicating whether the endpoint has requested streaming, as opposed to exceeding the size limit.</summary>
    public bool IsBufferingDisabled { get; private set; }

    /// <inheritdoc cref="CaptureStream.DefersEnd"/>
    public bool DefersEnd => _stream.DefersEnd;

    /// <summary>Gets the status without headers or a body, which is all that is stored of a forwarded or truncated response.</summary>
    public StoredResponse WithoutBody => new(_innerHead.StatusCode, [], Body: null);

    /// <summary>Replaces the response features of the request, so that the response is buffered until <see cref="RestoreFeatures"/> is called.</summary>
    /// <param name="context">The request.</param>
    /// <param name="maxBytes">The maximum size of a buffered body.</param>
    /// <param name="onStream">
    /// A callback that is invoked, possibly multiple times, when the response turns out to be a stream or too large. If it throws, nothing is
    /// forwarded.
    /// </param>
    /// <param name="freezesOnStart">Whether the first write freezes the status. If false, the status can change while the response is buffered.</param>
    public static CapturedResponse Begin(HttpContext context, int maxBytes, Action? onStream = null, bool freezesOnStart = false)
    {
        var body = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        var innerHead = context.Features.GetRequiredFeature<IHttpResponseFeature>();
        var head = new CapturedResponseFeature(innerHead, freezesOnStart);
        var stream = new CaptureStream(context.Response, body, head, maxBytes, onStream);
        var captured = new CapturedResponse(context, body, innerHead, head, stream);
        context.Features.Set<IHttpResponseFeature>(head);
        context.Features.Set<IHttpResponseBodyFeature>(captured);
        return captured;
    }

    public override void DisableBuffering()
    {
        // Blazor disables buffering for streaming rendering, but the page is finite and can be stored like any other response.
        if (_context.GetEndpoint()?.IsBlazorPage() is true)
            return;

        _stream.StartStreaming();
        IsBufferingDisabled = true;
        base.DisableBuffering();
    }

    /// <summary>Returns the complete response after the endpoint has written it. The result has no body if the body was forwarded.</summary>
    public async Task<StoredResponse> EndAsync()
    {
        await Writer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        await _head.StartAsync().ConfigureAwait(false);
        await _stream.ForwardIfNeededAsync(CancellationToken.None).ConfigureAwait(false);
        if (IsForwarded)
            return WithoutBody;

        var headers = _innerHead.Headers.Where(ShouldStoreHeader);
        return new StoredResponse(_innerHead.StatusCode, [.. headers], _stream.BufferedBytes);
    }

    /// <summary>Restores the original response features.</summary>
    public void RestoreFeatures()
    {
        _head.TransferCallbacks();
        _context.Features.Set(_innerHead);
        _context.Features.Set(_innerBody);
    }

    /// <summary>Resets the status and headers that the endpoint set, so that a different response can be sent.</summary>
    public void ResetStatusAndHeaders()
    {
        _innerHead.StatusCode = _originalStatus;
        _innerHead.Headers.Clear();
        foreach (var (name, value) in _originalHeaders)
            _innerHead.Headers[name] = value;
    }

    private bool ShouldStoreHeader(KeyValuePair<string, StringValues> header)
    {
        // The content security policy is always stored, because its nonce must match the one in the body.
        if (header.Key.StartsWith(HeaderNames.ContentSecurityPolicy, StringComparison.OrdinalIgnoreCase))
            return true;
        if (ConnectionHeaders.Contains(header.Key))
            return false;

        // Outer middleware sets its headers again for a replay, so they aren't stored.
        var isFromOuterMiddleware = _originalHeaders.TryGetValue(header.Key, out var originalValue) && originalValue == header.Value;
        return !isFromOuterMiddleware;
    }
}
