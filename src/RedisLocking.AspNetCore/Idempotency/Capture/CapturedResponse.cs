using System.Collections.ObjectModel;
using Microsoft.AspNetCore.Components.Endpoints;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Holds a response back until its answer is stored. A client therefore never has an answer that a repeated request does
/// not get.
/// </summary>
internal sealed class CapturedResponse : StreamResponseBodyFeature
{
    // They belong to a connection or a moment. The server sets them for each answer.
    private static readonly HashSet<string> OfConnection = new(
        ["Alt-Svc", "Connection", "Content-Length", "Date", "Keep-Alive", "Proxy-Connection", "Server", "Trailer", "Transfer-Encoding", "Upgrade"], StringComparer.OrdinalIgnoreCase);

    private readonly HttpContext _context;
    private readonly IHttpResponseBodyFeature _innerBody;
    private readonly IHttpResponseFeature _innerHead;
    private readonly CapturedHead _head;
    private readonly CaptureStream _stream;
    private readonly IReadOnlyDictionary<string, StringValues> _headersBefore;
    private readonly int _statusBefore;

    private CapturedResponse(HttpContext context, IHttpResponseBodyFeature innerBody, IHttpResponseFeature innerHead, CapturedHead head, CaptureStream stream)
        : base(stream, innerBody)
    {
        _context = context;
        _innerBody = innerBody;
        _innerHead = innerHead;
        _head = head;
        _stream = stream;
        _statusBefore = innerHead.StatusCode;
        _headersBefore = innerHead.Headers.Count == 0
            ? ReadOnlyDictionary<string, StringValues>.Empty
            : new Dictionary<string, StringValues>(innerHead.Headers, StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Whether the client already has a part of the answer.</summary>
    public bool IsPassedOn => _stream.IsPassedOn;

    /// <summary>Whether the parts of the answer reach the client as they come.</summary>
    public bool IsStream => _stream.IsStream;

    /// <inheritdoc cref="CaptureStream.HoldsEnd"/>
    public bool HoldsEnd => _stream.HoldsEnd;

    /// <summary>What is kept of an answer that was passed on.</summary>
    public KeptAnswer WithoutBody => new(_innerHead.StatusCode, [], Body: null);

    /// <param name="context">The request.</param>
    /// <param name="maxBytes">The largest body that is held back.</param>
    /// <param name="onStream">Called when the answer turns out to be a stream, or larger. It can be called several times. If it throws, nothing is passed on.</param>
    /// <param name="fixesHead">Whether the first write fixes the status. Otherwise the status can change while the answer is held back.</param>
    public static CapturedResponse Begin(HttpContext context, int maxBytes, Action? onStream = null, bool fixesHead = false)
    {
        var (body, innerHead) = (context.Features.GetRequiredFeature<IHttpResponseBodyFeature>(), context.Features.GetRequiredFeature<IHttpResponseFeature>());
        var head = new CapturedHead(innerHead, fixesHead);
        var captured = new CapturedResponse(context, body, innerHead, head, new CaptureStream(context.Response, body, head, maxBytes, onStream));
        context.Features.Set<IHttpResponseFeature>(head);
        context.Features.Set<IHttpResponseBodyFeature>(captured);
        return captured;
    }

    public override void DisableBuffering()
    {
        // Blazor streams the rendering of a page, which ends like any other answer.
        if (_context.GetEndpoint()?.Metadata.GetMetadata<ComponentTypeMetadata>() is not null)
            return;

        _stream.BeginStream();
        base.DisableBuffering();
    }

    /// <summary>The whole answer, once the endpoint has written it. It has no body if that was passed on.</summary>
    public async Task<KeptAnswer> EndAsync()
    {
        await Writer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        await _head.StartAsync().ConfigureAwait(false);
        await _stream.PassOnIfNeededAsync(CancellationToken.None).ConfigureAwait(false);
        if (IsPassedOn)
            return WithoutBody;

        // Middleware sets its headers for a replay too. But the nonce of a content security policy must be the one in the body.
        var headers = _innerHead.Headers.Where(header =>
            header.Key.StartsWith(HeaderNames.ContentSecurityPolicy, StringComparison.OrdinalIgnoreCase)
            || (!OfConnection.Contains(header.Key) && !(_headersBefore.TryGetValue(header.Key, out var before) && before == header.Value)));
        return new KeptAnswer(_innerHead.StatusCode, [.. headers], _stream.Held);
    }

    /// <summary>Gives the response back to the server.</summary>
    public void Leave()
    {
        _head.PassOnCallbacks();
        _context.Features.Set(_innerHead);
        _context.Features.Set(_innerBody);
    }

    /// <summary>Removes the status and the headers that the endpoint has set, so that another answer can be given.</summary>
    public void Undo()
    {
        _innerHead.StatusCode = _statusBefore;
        _innerHead.Headers.Clear();
        foreach (var (name, value) in _headersBefore)
            _innerHead.Headers[name] = value;
    }
}
