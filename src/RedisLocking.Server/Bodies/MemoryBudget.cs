using System.Threading.RateLimiting;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Bodies;

/// <summary>
/// Memory that requests take in their order. What a request has taken counts until it has ended and Redis has answered its calls. A
/// call that has timed out is still on its way, and a Redis that stalls would otherwise get more and more of them.
/// </summary>
internal sealed class MemoryBudget : IDisposable
{
    private const int Unit = 1024;

    // The default deadline of a call. A request that waits behind unanswered calls is refused as soon as one of its own would fail.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly int _units;
    private readonly ConcurrencyLimiter _limiter;
    private readonly TimeProvider _time;
    private int _keptForRedis;

    /// <param name="bytes">How much may be taken.</param>
    /// <param name="waitingBytes">For how much requests may wait.</param>
    /// <param name="time">The clock.</param>
    public MemoryBudget(long bytes, long waitingBytes, TimeProvider time)
    {
        (_units, _time) = ((int)(bytes / Unit), time);
        _limiter = new ConcurrencyLimiter(new ConcurrencyLimiterOptions
        {
            PermitLimit = _units,
            QueueLimit = (int)Math.Min(waitingBytes / Unit, int.MaxValue),
            QueueProcessingOrder = QueueProcessingOrder.OldestFirst,
        });
    }

    /// <summary>Waits until the memory for a request is available.</summary>
    /// <returns>Releases the memory. The end of the request does this too.</returns>
    /// <exception cref="ProblemException">Too many requests wait, or Redis does not answer.</exception>
    public async ValueTask<IDisposable> TakeAsync(HttpContext context, long bytes)
    {
        var lease = await WaitAsync(UnitsOf(bytes), context.RequestAborted);
        if (!lease.IsAcquired)
            throw new ProblemException(StatusCodes.Status429TooManyRequests, ProblemCodes.TooManyRequests, "The memory of this server allows no more large bodies at the moment. Try again.");
        var calls = MeteredCalls.Current;
        calls?.AreLarge = true;
        IDisposable taken = calls is null ? lease : new Taken(this, lease, calls);
        context.Response.RegisterForDispose(taken);
        return taken;
    }

    /// <summary>Same, without a request and for any time. Only the result releases the memory.</summary>
    public async ValueTask<IDisposable> TakeAsync(long bytes, CancellationToken cancellationToken) => await _limiter.AcquireAsync(UnitsOf(bytes), cancellationToken);

    public void Dispose() => _limiter.Dispose();

    private int UnitsOf(long bytes) => (int)Math.Clamp(bytes / Unit, 1, _units);

    private async ValueTask<RateLimitLease> WaitAsync(int units, CancellationToken cancellationToken)
    {
        using var givingUp = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waiting = _limiter.AcquireAsync(units, givingUp.Token).AsTask();
        while (!waiting.IsCompleted)
        {
            await ((Task)waiting).WaitAsync(Patience, _time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!waiting.IsCompleted && Volatile.Read(ref _keptForRedis) > 0)
                await givingUp.CancelAsync();
        }

        return waiting.IsCanceled && !cancellationToken.IsCancellationRequested ? throw ProblemException.NotSent() : await waiting;
    }

    private async Task ReleaseAsync(RateLimitLease lease, MeteredCalls calls)
    {
        var releasing = calls.ReleaseWhenAnsweredAsync(lease);
        if (releasing.IsCompleted)
            return;
        Interlocked.Increment(ref _keptForRedis);
        await releasing;
        Interlocked.Decrement(ref _keptForRedis);
    }

    private sealed class Taken(MemoryBudget budget, RateLimitLease lease, MeteredCalls calls) : IDisposable
    {
        private bool _isDisposed;

        public void Dispose()
        {
            if (!Interlocked.Exchange(ref _isDisposed, value: true))
                _ = budget.ReleaseAsync(lease, calls);
        }
    }
}
