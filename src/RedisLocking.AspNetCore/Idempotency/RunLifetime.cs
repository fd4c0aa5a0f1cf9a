using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Timeouts;
using RedisLocking.AspNetCore.Rejections;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>
/// Decides what cancels an idempotent endpoint. A client that hangs up asks again, so the endpoint goes on and its answer is kept. It stops when
/// another request may run, or when it is aborted.
/// </summary>
internal sealed class RunLifetime : IHttpRequestLifetimeFeature, IAsyncDisposable
{
    private readonly HttpContext _context;
    private readonly IHttpRequestLifetimeFeature _ofServer;
    private readonly CancellationToken _lost;
    private readonly CancellationTokenSource _stop = new(); // Never disposed, because another thread may be about to abort the request.
    private readonly CancellationTokenRegistration _onLoss;
    private CancellationTokenRegistration _onHangUp;
    private CancellationTokenRegistration _onTimeout;
    private bool _wasCancelledFurtherIn;
    private volatile bool _isAborted;

    public RunLifetime(HttpContext context, CancellationToken lost)
    {
        _context = context;
        _ofServer = context.Features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        _lost = lost;
        RequestAborted = _stop.Token;
        _onLoss = StopOn(lost);
        context.Features.Set<IHttpRequestLifetimeFeature>(this);
    }

    // Middleware further in, such as that of request timeouts, sets its own token, and restores ours before it returns.
    public CancellationToken RequestAborted
    {
        get;
        set
        {
            _wasCancelledFurtherIn |= field.IsCancellationRequested;
            field = value;
        }
    }

    /// <summary>Whether the endpoint has seen a cancelled token: ours, or that of middleware further in.</summary>
    public bool WasCancelled => _wasCancelledFurtherIn || RequestAborted.IsCancellationRequested;

    /// <summary>Whether the lock of the request was lost.</summary>
    public bool IsLost => _lost.IsCancellationRequested;

    /// <summary>Whether the application has aborted the request.</summary>
    public bool IsAborted => _isAborted;

    /// <summary>Whether its timeout had passed by then. ASP.NET Core aborts a request whose file or stream is cancelled, although the handler has finished.</summary>
    public bool IsAbortedByTimeout { get; private set; }

    /// <summary>Whether the endpoint was cancelled, for any reason.</summary>
    public bool IsStopped => _stop.IsCancellationRequested;

    public void Abort()
    {
        IsAbortedByTimeout = _context.HasTimedOut();
        _isAborted = true;
        _ofServer.Abort();
        _stop.Cancel();
    }

    /// <summary>From now on, the endpoint also stops when its client hangs up.</summary>
    public void FollowClient()
    {
        if (_onHangUp == default)
            _onHangUp = StopOn(_ofServer.RequestAborted);
    }

    /// <summary>From now on, the endpoint also stops when the timeout of middleware further out has passed.</summary>
    public void FollowTimeout()
    {
        if (_context.Features.Get<IHttpRequestTimeoutFeature>()?.RequestTimeoutToken is not { } timeout)
            return;

        // That middleware answers 504 only if its own token is cancelled before the endpoint stops. A hang-up cancels that token too.
        var ofMiddleware = _ofServer.RequestAborted;
        _onTimeout = timeout.UnsafeRegister(_ => ofMiddleware.UnsafeRegister(Stop, _stop), state: null);
    }

    /// <summary>Gives the request back to the server.</summary>
    public async ValueTask DisposeAsync()
    {
        _context.Features.Set(_ofServer);
        await _onLoss.DisposeAsync().ConfigureAwait(false);
        await _onHangUp.DisposeAsync().ConfigureAwait(false);
        await _onTimeout.DisposeAsync().ConfigureAwait(false);
    }

    private CancellationTokenRegistration StopOn(CancellationToken token) => token.UnsafeRegister(Stop, _stop);

    private static void Stop(object? source) => ((CancellationTokenSource)source!).Cancel();
}
