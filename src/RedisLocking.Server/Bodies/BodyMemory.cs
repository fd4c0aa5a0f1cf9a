using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Bodies;

/// <summary>
/// Limits the total memory of large request bodies. A request that exceeds the limit is queued, and its body remains in the socket. If the queue is full,
/// the request is rejected. Values in responses and values in streams each have a separate limit of the same size, so that stream clients can't delay
/// reads.
/// </summary>
internal sealed class BodyMemory : IDisposable
{
    /// <summary>The maximum size of a body that doesn't count toward the limit. An acquire request is smaller than this.</summary>
    public const int Small = 16 * 1024;

    private const int LeastLimit = 8 * 1024 * 1024;
    private const int LargestLimit = 1024 * 1024 * 1024;

    // A value is in memory multiple times: as received, as validated, and as sent to Redis.
    private const int PartOfMemory = 16;

    // The queue can be larger than the budget, because only a small part of a queued body is in the web server's buffers.
    private const int WaitingPerTaken = 4;

    private readonly MemoryBudget _bodies;
    private readonly MemoryBudget _answers;
    private readonly MemoryBudget _streams;
    private readonly MemoryBudget _leaders;

    public BodyMemory(TimeProvider time, SlowClients slowClients)
        : this(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / PartOfMemory, time, slowClients)
    {
    }

    public BodyMemory(long limit, TimeProvider time, SlowClients slowClients)
    {
        var most = Math.Clamp(limit, LeastLimit, LargestLimit);
        _bodies = new MemoryBudget(most, WaitingPerTaken * most, time, slowClients);

        // A request that waits to read a value has no body, so the queue is unlimited.
        _answers = new MemoryBudget(most, long.MaxValue, time, slowClients);
        _streams = new MemoryBudget(most, long.MaxValue, time, slowClients);

        // Elections must not depend on the clients of versioned values, or on their Redis server.
        _leaders = new MemoryBudget(LeastLimit, long.MaxValue, time, slowClients);
    }

    /// <summary>Releases the memory of the request's body before the request completes. Call it when the parsed body is counted elsewhere.</summary>
    public static void ReleaseBody(HttpContext context) => context.Features.Get<MemoryReservation>()?.Dispose();

    /// <summary>Reads the body.</summary>
    /// <exception cref="ProblemException">The memory for large bodies is exhausted.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(HttpContext context)
    {
        var length = context.Request.ContentLength;
        var reservation = length > Small ? await StartUploadAsync(context, length.Value) : null;
        using var text = new MemoryStream((int)Math.Min(length ?? Small, int.MaxValue / 2));
        var buffer = new byte[Math.Min(length ?? Small, Small)];
        int read;
        while ((read = await context.Request.Body.ReadAsync(buffer, context.RequestAborted)) > 0)
        {
            text.Write(buffer, 0, read);
            if (reservation is null && text.Length > Small)
            {
                var maxBodySize = context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize ?? LeastLimit;
                reservation = await StartUploadAsync(context, maxBodySize);
            }
        }

        reservation?.EndTransfer();
        return text.GetBuffer().AsMemory(0, (int)text.Length);
    }

    /// <summary>Waits until the memory for the body of a request is available.</summary>
    /// <inheritdoc cref="MemoryBudget.TakeAsync(HttpContext, long)"/>
    public async ValueTask<MemoryReservation> EnterAsync(HttpContext context, long bytes)
    {
        try
        {
            return await _bodies.TakeAsync(context, bytes);
        }
        catch (ProblemException) when (context.Request.Headers.Expect.Count == 0)
        {
            // Drain the body, because many clients don't read the response until they've sent it. With Expect: 100-continue, the client sends no body.
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            throw;
        }
    }

    /// <summary>Waits until the memory for the values in a response is available.</summary>
    /// <inheritdoc cref="EnterAsync"/>
    public ValueTask<MemoryReservation> EnterAnswerAsync(HttpContext context, long bytes) => _answers.TakeAsync(context, bytes);

    /// <summary>Waits until the memory for reading a leader's value is available. This also limits the replies that Redis must buffer.</summary>
    /// <inheritdoc cref="EnterAsync"/>
    public ValueTask<MemoryReservation> EnterLeaderAsync(HttpContext context) => _leaders.TakeAsync(context, IElection.MaxValueBytes);

    /// <inheritdoc cref="MemoryBudget.TakeForStreamAsync"/>
    public ValueTask<MemoryReservation> EnterMessageAsync(HttpContext context, long bytes, CancellationToken cancellationToken) =>
        _streams.TakeForStreamAsync(context, bytes, cancellationToken);

    public void Dispose()
    {
        _bodies.Dispose();
        _answers.Dispose();
        _streams.Dispose();
        _leaders.Dispose();
    }

    private async ValueTask<MemoryReservation> StartUploadAsync(HttpContext context, long bytes)
    {
        var reservation = await EnterAsync(context, bytes);
        reservation.StartTransfer();
        context.Features.Set(reservation);
        return reservation;
    }
}
