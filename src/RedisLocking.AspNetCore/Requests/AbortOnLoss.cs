using Microsoft.AspNetCore.Http;
using RedisLocking.Core.Locks;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>Aborts a request if its lease is lost before this object is disposed.</summary>
/// <remarks>
/// The server cancels <see cref="HttpContext.RequestAborted"/> on the thread pool, where all threads might be blocked. The endpoint therefore
/// receives a cancellation token that's linked directly to the lease.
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

        // Callbacks run in reverse order of registration. Link the token last, so that it's canceled before the server is called.
        var lost = lease.LostWithReplacements();
        _abort = lost.UnsafeRegister(static abort => ((AbortOnLoss)abort!).BeginAbort(), this);
        _aborted = CancellationTokenSource.CreateLinkedTokenSource(lost, _ofServer);
        context.RequestAborted = _aborted.Token;
    }

    public async ValueTask DisposeAsync()
    {
        // The server reuses the context, so a pending abort must complete before it can affect another request.
        await _abort.DisposeAsync().ConfigureAwait(false);
        await _aborting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _context.RequestAborted = _ofServer;
        _aborted.Dispose();

        // The endpoint might have detected the loss and returned before the request was aborted.
        if (_lease.LostWithReplacements().IsCancellationRequested)
            _context.Abort();
    }

    // The server logs the abort, and a slow logger must not block the threads that notify other requests of lost leases.
    private void BeginAbort() => _aborting = Task.Run(_context.Abort, CancellationToken.None);
}
