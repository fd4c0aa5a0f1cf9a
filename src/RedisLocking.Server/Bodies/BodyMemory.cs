using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Bodies;

/// <summary>
/// Limits the total memory that is used for large request bodies and for the values that are sent to clients. A request whose body would exceed the limit
/// is queued, and its body isn't read until memory is available. If the queue is full, the request is rejected.
/// </summary>
/// <remarks>
/// A budget is a fixed amount of memory that requests reserve from. Request bodies, responses and change streams have separate budgets of the same size, so
/// that slow stream clients can't delay reads.
/// </remarks>
internal sealed class BodyMemory : IDisposable
{
    /// <summary>The maximum size of a body that doesn't count toward the limit. An acquire request is smaller than this.</summary>
    public const int SmallBodySize = 16 * 1024;

    private const int MinLimit = 8 * 1024 * 1024;
    private const int MaxLimit = 1024 * 1024 * 1024;
    private const int MaxInitialCapacity = int.MaxValue / 2;

    // The default budget is the heap limit divided by this number. It's small because a value is in memory multiple times: as received, as
    // validated, and as sent to Redis.
    private const int HeapDivisor = 16;

    // The queue can be larger than the budget, because only a small part of a queued body is in the web server's buffers.
    private const int QueueSizeFactor = 4;

    private readonly MemoryBudget _bodies;
    private readonly MemoryBudget _responses;
    private readonly MemoryBudget _streams;
    private readonly MemoryBudget _leaders;

    public BodyMemory(TimeProvider time, SlowClients slowClients)
        : this(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapDivisor, time, slowClients)
    {
    }

    public BodyMemory(long limit, TimeProvider time, SlowClients slowClients)
    {
        var budget = Math.Clamp(limit, MinLimit, MaxLimit);
        _bodies = new MemoryBudget(budget, queueBytes: QueueSizeFactor * budget, time, slowClients);

        // A request that waits to read a value has no body, so the queue is unlimited.
        _responses = new MemoryBudget(budget, queueBytes: long.MaxValue, time, slowClients);
        _streams = new MemoryBudget(budget, queueBytes: long.MaxValue, time, slowClients);

        // Election leaders' values have a separate budget, so that slow clients or a Redis outage of the versioned store can't block elections.
        _leaders = new MemoryBudget(MinLimit, queueBytes: long.MaxValue, time, slowClients);
    }

    /// <summary>Releases the memory of the request's body before the request completes. Call it when the parsed body is counted elsewhere.</summary>
    public static void ReleaseBody(HttpContext context) => context.Features.Get<MemoryReservation>()?.Dispose();

    /// <summary>Reads the body. If it's larger than <see cref="SmallBodySize"/>, reserves its memory until the request completes.</summary>
    /// <exception cref="ProblemException">The memory for large bodies is exhausted, or is held by calls that Redis hasn't replied to.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(HttpContext context)
    {
        var length = context.Request.ContentLength;
        MemoryReservation? reservation = null;
        if (length > SmallBodySize)
            reservation = await StartUploadAsync(context, length.Value);

        var expectedLength = length ?? SmallBodySize;
        using var body = new MemoryStream((int)Math.Min(expectedLength, MaxInitialCapacity));
        var buffer = new byte[Math.Min(expectedLength, SmallBodySize)];
        while (true)
        {
            var bytesRead = await context.Request.Body.ReadAsync(buffer, context.RequestAborted);
            if (bytesRead == 0)
                break;

            body.Write(buffer, 0, bytesRead);
            if (reservation is null && body.Length > SmallBodySize)
            {
                // The request has no Content-Length, so reserve the maximum size of its body.
                var maxBodySize = context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize ?? MinLimit;
                reservation = await StartUploadAsync(context, maxBodySize);
            }
        }

        reservation?.EndTransfer();
        return body.GetBuffer().AsMemory(0, (int)body.Length);
    }

    /// <summary>Waits until the memory for the body of a request is available.</summary>
    /// <inheritdoc cref="MemoryBudget.ReserveAsync(HttpContext, long)"/>
    public async ValueTask<MemoryReservation> ReserveBodyAsync(HttpContext context, long bytes)
    {
        try
        {
            return await _bodies.ReserveAsync(context, bytes);
        }
        catch (ProblemException) when (context.Request.Headers.Expect.Count == 0)
        {
            // Drain the body, because many clients don't read the response until they've sent it. With Expect: 100-continue, the client sends no body.
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            throw;
        }
    }

    /// <summary>Waits until the memory for the values in a response is available.</summary>
    /// <returns>The reservation. It's released when it's disposed or when the request completes.</returns>
    /// <exception cref="ProblemException">The request was queued for too long, or Redis is unavailable.</exception>
    public ValueTask<MemoryReservation> ReserveResponseAsync(HttpContext context, long bytes) => _responses.ReserveAsync(context, bytes);

    /// <summary>Waits until the memory for reading a leader's value is available. This also limits the replies that Redis must buffer.</summary>
    /// <inheritdoc cref="ReserveResponseAsync"/>
    public ValueTask<MemoryReservation> ReserveLeaderAsync(HttpContext context) => _leaders.ReserveAsync(context, IElection.MaxValueBytes);

    /// <inheritdoc cref="MemoryBudget.ReserveForStreamAsync"/>
    public ValueTask<MemoryReservation> ReserveMessageAsync(HttpContext context, long bytes, CancellationToken cancellationToken) =>
        _streams.ReserveForStreamAsync(context, bytes, cancellationToken);

    public void Dispose()
    {
        _bodies.Dispose();
        _responses.Dispose();
        _streams.Dispose();
        _leaders.Dispose();
    }

    /// <summary>Reserves the memory for a body and starts timing its transfer. Stores the reservation for <see cref="ReleaseBody"/>.</summary>
    private async ValueTask<MemoryReservation> StartUploadAsync(HttpContext context, long bytes)
    {
        var reservation = await ReserveBodyAsync(context, bytes);
        reservation.StartTransfer();
        context.Features.Set(reservation);
        return reservation;
    }
}
