using System.Collections.Concurrent;
using System.Threading.RateLimiting;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Bodies;

/// <summary>
/// Represents a fixed amount of memory from which requests reserve shares in FIFO order.
/// </summary>
/// <remarks>
/// <para>
/// A request's share is available again after its reservation is disposed and Redis has replied to all calls that its <see cref="CallMeter"/> tracks. A
/// call that has timed out is still in flight, so such calls would otherwise accumulate while Redis stalls. A stream's share doesn't wait for replies.
/// </para>
/// <para>While requests are queued, clients that hold memory for a slow transfer are disconnected. Otherwise, a transfer has no time limit.</para>
/// </remarks>
internal sealed class MemoryBudget : IDisposable
{
    /// <summary>How long a client can take to send or receive the data of one reservation while other requests are queued.</summary>
    public static readonly TimeSpan MaxTransferTime = TimeSpan.FromSeconds(5);

    /// <summary>How long a request can be queued. It exceeds <see cref="MaxTransferTime"/>, so that current slow clients are disconnected first.</summary>
    public static readonly TimeSpan MaxQueueTime = TimeSpan.FromSeconds(10);

    // The limiter counts permits as 32-bit integers, so each permit represents a unit of this many bytes.
    private const int BytesPerUnit = 1024;

    // This equals the default deadline of a Redis call. If a request is queued because Redis isn't replying, it's therefore rejected at about the
    // time at which its own call would have timed out.
    private static readonly TimeSpan RejectionCheckInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SlowClientCheckInterval = TimeSpan.FromSeconds(1);

    private readonly int _totalUnits;
    private readonly ConcurrencyLimiter _limiter;
    private readonly TimeProvider _time;
    private readonly SlowClients _slowClients;
    private readonly ITimer _slowClientCheck;
    private readonly ConcurrentDictionary<MemoryReservation, bool> _reservations = [];

    // The number of disposed reservations whose memory is still in use because Redis hasn't replied to their calls.
    private int _awaitingRedisCount;
    private int _queuedCount;

    /// <param name="bytes">The total size of the reservations.</param>
    /// <param name="queueBytes">The total size that queued requests can wait for.</param>
    /// <param name="time">The clock.</param>
    /// <param name="slowClients">Disconnects slow clients.</param>
    public MemoryBudget(long bytes, long queueBytes, TimeProvider time, SlowClients slowClients)
    {
        _totalUnits = (int)(bytes / BytesPerUnit);
        _time = time;
        _slowClients = slowClients;
        _limiter = new ConcurrencyLimiter(new ConcurrencyLimiterOptions
        {
            PermitLimit = _totalUnits,
            QueueLimit = (int)Math.Min(queueBytes / BytesPerUnit, int.MaxValue),
            QueueProcessingOrder = QueueProcessingOrder.OldestFirst,
        });
        _slowClientCheck = time.CreateTimer(_ => DisconnectSlowClients(), state: null, SlowClientCheckInterval, SlowClientCheckInterval);
    }

    /// <summary>Waits until the memory for a request is available. Sending the response counts as a transfer.</summary>
    /// <returns>The reservation. It's released when it's disposed or when the request completes.</returns>
    /// <exception cref="ProblemException">The queue is full, the request was queued for too long, or Redis is unavailable.</exception>
    public async ValueTask<MemoryReservation> ReserveAsync(HttpContext context, long bytes)
    {
        var lease = await AcquireOrRejectAsync(bytes, context.RequestAborted);
        if (!lease.IsAcquired)
            throw CreateExhaustedException();

        // The meter is null if the route doesn't track its Redis calls. HasLargeCalls prevents the store from sending copies of a call concurrently.
        var calls = CallMeter.Current;
        calls?.HasLargeCalls = true;
        var reservation = CreateReservation(context, lease, calls);
        context.Response.RegisterForDispose(reservation);
        context.Response.OnStarting(() =>
        {
            reservation.StartTransfer();
            return Task.CompletedTask;
        });
        return reservation;
    }

    /// <summary>Waits without a time limit for the memory for part of a stream. The caller starts the transfer and disposes the result.</summary>
    public async ValueTask<MemoryReservation> ReserveForStreamAsync(HttpContext context, long bytes, CancellationToken cancellationToken)
    {
        var lease = await AcquireAsync(bytes, cancellationToken);
        return CreateReservation(context, lease, calls: null);
    }

    public void Dispose()
    {
        _slowClientCheck.Dispose();
        _limiter.Dispose();
    }

    private static ProblemException CreateExhaustedException() => new(
        StatusCodes.Status429TooManyRequests, ProblemCodes.TooManyRequests,
        "This service instance has no memory available for the request or its response. Nothing was changed. Try again later.");

    /// <summary>Acquires the memory without a time limit. The result isn't acquired if the queue is full.</summary>
    private async Task<RateLimitLease> AcquireAsync(long bytes, CancellationToken cancellationToken)
    {
        var units = (int)Math.Clamp(bytes / BytesPerUnit, 1, _totalUnits);
        var acquisition = _limiter.AcquireAsync(units, cancellationToken);
        if (acquisition.IsCompleted)
            return await acquisition;

        Interlocked.Increment(ref _queuedCount);
        try
        {
            return await acquisition;
        }
        finally
        {
            Interlocked.Decrement(ref _queuedCount);
        }
    }

    /// <summary>Acquires the memory, and periodically checks whether the queued request must be rejected.</summary>
    /// <exception cref="ProblemException">The request was queued for too long, or Redis is unavailable.</exception>
    private async ValueTask<RateLimitLease> AcquireOrRejectAsync(long bytes, CancellationToken cancellationToken)
    {
        using var queueCancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var queuedAt = _time.GetTimestamp();
        var acquisition = AcquireAsync(bytes, queueCancellation.Token);
        ProblemException? rejection = null;
        while (!acquisition.IsCompleted && rejection is null)
        {
            Task completionOrTimeout = acquisition.WaitAsync(RejectionCheckInterval, _time, CancellationToken.None);
            await completionOrTimeout.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            rejection = acquisition.IsCompleted ? null : FindRejection(queuedAt);
        }

        if (rejection is null)
            return await acquisition;

        // The memory can become available before the cancellation takes effect. The request then proceeds.
        await queueCancellation.CancelAsync();
        await ((Task)acquisition).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (acquisition.IsCanceled && !cancellationToken.IsCancellationRequested)
            throw rejection;
        return await acquisition;
    }

    private ProblemException? FindRejection(long queuedAt)
    {
        // If the memory is in use by calls that Redis hasn't replied to, report the outage instead of a lack of memory.
        if (Volatile.Read(ref _awaitingRedisCount) > 0)
            return ProblemException.NotSent();
        return _time.GetElapsedTime(queuedAt) >= MaxQueueTime ? CreateExhaustedException() : null;
    }

    private MemoryReservation CreateReservation(HttpContext context, RateLimitLease lease, CallMeter? calls)
    {
        var reservation = new MemoryReservation(_time, _slowClients.CreateDisconnectCallback(context), Release);
        _reservations[reservation] = true;
        return reservation;

        void Release(MemoryReservation released)
        {
            _reservations.TryRemove(released, out _);
            if (calls is null)
                lease.Dispose();
            else
                _ = ReleaseAfterRepliesAsync(lease, calls); // The request doesn't wait for the replies.
        }
    }

    private void DisconnectSlowClients()
    {
        if (Volatile.Read(ref _queuedCount) == 0)
            return;
        foreach (var (reservation, _) in _reservations)
            reservation.DisconnectIfSlow(MaxTransferTime);
    }

    private async Task ReleaseAfterRepliesAsync(RateLimitLease lease, CallMeter calls)
    {
        var releasing = calls.ReleaseAfterRepliesAsync(lease);
        if (releasing.IsCompleted)
            return;
        Interlocked.Increment(ref _awaitingRedisCount);
        await releasing;
        Interlocked.Decrement(ref _awaitingRedisCount);
    }
}
