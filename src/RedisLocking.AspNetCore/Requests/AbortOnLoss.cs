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
    private readonly CancellationToken _serverToken;
    private readonly CancellationTokenRegistration _lostRegistration;
    private readonly CancellationTokenSource _linkedSource;
    private Task _abortTask = Task.CompletedTask;

    public AbortOnLoss(HttpContext context, ILockLease lease)
    {
        _context = context;
        _lease = lease;
        _serverToken = context.RequestAborted;

        // Callbacks run in reverse order of registration. Link the token last, so that it's canceled before the server is called.
        var lost = lease.GetLostWithReplacements();
        _lostRegistration = lost.UnsafeRegister(static abort => ((AbortOnLoss)abort!).StartAbort(), this);
        _linkedSource = CancellationTokenSource.CreateLinkedTokenSource(lost, _serverToken);
        context.RequestAborted = _linkedSource.Token;
    }

    public async ValueTask DisposeAsync()
    {
        // The server reuses the context, so a pending abort must complete before it can affect another request.
        await _lostRegistration.DisposeAsync().ConfigureAwait(false);
        await _abortTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _context.RequestAborted = _serverToken;
        _linkedSource.Dispose();

        // The endpoint might have detected the loss and returned before the request was aborted.
        if (_lease.GetLostWithReplacements().IsCancellationRequested)
            _context.Abort();
    }

    // The server logs the abort, and a slow logger must not block the threads that notify other requests of lost leases.
    private void StartAbort() => _abortTask = Task.Run(_context.Abort, CancellationToken.None);
}
