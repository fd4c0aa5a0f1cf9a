using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Timeouts;
using RedisLocking.AspNetCore.Rejections;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Replaces <c>HttpContext.RequestAborted</c> while an idempotent endpoint runs, so that a client disconnect doesn't cancel the endpoint. The client is
/// expected to retry, so the endpoint continues and its response is stored. The endpoint is still canceled if it loses its key (see
/// <see cref="TakeoverWatch"/>) or if the application aborts the request. After <see cref="CancelOnTimeout"/>, a timeout of outer middleware also cancels
/// it. After <see cref="CancelOnDisconnect"/>, which is called for a streamed or oversized response that can't be replayed, so does a disconnect.
/// </summary>
internal sealed class RunLifetime : IHttpRequestLifetimeFeature, IAsyncDisposable
{
    private readonly HttpContext _context;
    private readonly IHttpRequestLifetimeFeature _original;
    private readonly CancellationToken _keyLost;
    private readonly CancellationTokenSource _stopSource = new(); // Never disposed, because another thread may be about to abort the request.
    private readonly CancellationTokenRegistration _onLoss;
    private CancellationTokenRegistration _onDisconnect;
    private CancellationTokenRegistration _onTimeout;
    private bool _wasInnerTokenCanceled;
    private volatile bool _isAborted;

    public RunLifetime(HttpContext context, CancellationToken keyLost)
    {
        _context = context;
        _original = context.Features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        _keyLost = keyLost;
        RequestAborted = _stopSource.Token;
        _onLoss = StopOn(keyLost);
        context.Features.Set<IHttpRequestLifetimeFeature>(this);
    }

    // Inner middleware, such as the request timeouts middleware, sets its own cancellation token and restores this one before it returns. The setter
    // therefore remembers whether the replaced token was canceled.
    public CancellationToken RequestAborted
    {
        get;
        set
        {
            _wasInnerTokenCanceled |= field.IsCancellationRequested;
            field = value;
        }
    }

    /// <summary>Gets a value indicating whether the endpoint's cancellation token, or one that inner middleware substituted, was canceled.</summary>
    public bool WasCanceled => _wasInnerTokenCanceled || RequestAborted.IsCancellationRequested;

    /// <summary>Gets a value indicating whether the request has lost its key.</summary>
    public bool IsLost => _keyLost.IsCancellationRequested;

    /// <summary>Gets a value indicating whether the application aborted the request.</summary>
    public bool IsAborted => _isAborted;

    /// <summary>
    /// Gets a value indicating whether the request had timed out when it was aborted. ASP.NET Core aborts a request whose file or stream result is
    /// canceled, even though the handler has completed.
    /// </summary>
    public bool IsAbortedByTimeout { get; private set; }

    /// <summary>
    /// Gets a value indicating whether this instance has canceled the endpoint. Unlike <see cref="WasCanceled"/>, it ignores inner middleware.
    /// </summary>
    public bool IsStopped => _stopSource.IsCancellationRequested;

    public void Abort()
    {
        IsAbortedByTimeout = _context.HasTimedOut();
        _isAborted = true;
        _original.Abort();
        _stopSource.Cancel();
    }

    /// <summary>Starts canceling the endpoint when the client disconnects.</summary>
    public void CancelOnDisconnect()
    {
        if (_onDisconnect == default)
            _onDisconnect = StopOn(_original.RequestAborted);
    }

    /// <summary>Starts canceling the endpoint when the timeout of outer middleware elapses.</summary>
    public void CancelOnTimeout()
    {
        if (_context.Features.Get<IHttpRequestTimeoutFeature>()?.RequestTimeoutToken is not { } timeout)
            return;

        // The request timeouts middleware returns 504 only if its cancellation token is canceled before the endpoint stops, so that token must be the
        // one that stops the endpoint. A client disconnect also cancels that token, so the callback is registered only after the timeout has elapsed.
        var middlewareToken = _original.RequestAborted;
        _onTimeout = timeout.UnsafeRegister(_ => middlewareToken.UnsafeRegister(Stop, _stopSource), state: null);
    }

    /// <summary>Restores the original request lifetime feature.</summary>
    public async ValueTask DisposeAsync()
    {
        _context.Features.Set(_original);
        await _onLoss.DisposeAsync().ConfigureAwait(false);
        await _onDisconnect.DisposeAsync().ConfigureAwait(false);
        await _onTimeout.DisposeAsync().ConfigureAwait(false);
    }

    private CancellationTokenRegistration StopOn(CancellationToken token) => token.UnsafeRegister(Stop, _stopSource);

    private static void Stop(object? source) => ((CancellationTokenSource)source!).Cancel();
}
