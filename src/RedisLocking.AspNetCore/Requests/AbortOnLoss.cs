using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Locks;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Aborts a request when its lease is lost. Dispose it to stop this.</summary>
/// <remarks>
/// The server sets its own <see cref="HttpContext.RequestAborted"/> on the thread pool, where all threads may be blocked. The
/// endpoint therefore gets a token that is linked to the lease.
/// </remarks>
internal sealed class AbortOnLoss : IAsyncDisposable
{
    private readonly HttpContext _context;
    private readonly ILockLease _lease;
    private readonly CancellationToken _ofServer;
    private readonly CancellationTokenRegistration _abort;
    private readonly CancellationTokenSource _aborted;
    private Task _aborting = Task.CompletedTask;

    public AbortOnLoss(HttpContext context, ILockLease lease)
    {
        _context = context;
        _lease = lease;
        _ofServer = context.RequestAborted;

        // The later of two callbacks runs first, and the token must not wait for the server.
        var lost = lease.LostWithReplacements();
        _abort = lost.UnsafeRegister(static abort => ((AbortOnLoss)abort!).BeginAbort(), this);
        _aborted = CancellationTokenSource.CreateLinkedTokenSource(lost, _ofServer);
        context.RequestAborted = _aborted.Token;
    }

    public async ValueTask DisposeAsync()
    {
        // The server soon uses the context for another request, which must not be aborted.
        await _abort.DisposeAsync().ConfigureAwait(false);
        await _aborting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _context.RequestAborted = _ofServer;
        _aborted.Dispose();

        // The endpoint may have noticed the loss and ended before the request was aborted.
        if (_lease.LostWithReplacements().IsCancellationRequested)
            _context.Abort();
    }

    // The server logs an abort, and a slow logger must not occupy the threads that tell other requests of their loss.
    private void BeginAbort() => _aborting = Task.Run(_context.Abort, CancellationToken.None);
}
