using Microsoft.AspNetCore.Http.Features;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Bodies;

/// <summary>
/// Limits the total memory of large bodies. A request above the limit waits, and its body waits in the client's socket. If too many
/// wait, the request is refused. Values in responses have their own limit of the same size.
/// </summary>
internal sealed class BodyMemory : IDisposable
{
    /// <summary>Bodies up to this size do not count. A request for a lock is that small.</summary>
    public const int Small = 16 * 1024;

    private const int LeastLimit = 8 * 1024 * 1024;
    private const int LargestLimit = 1024 * 1024 * 1024;

    // A value is in memory several times: as received, as checked, and as sent to Redis.
    private const int PartOfMemory = 16;

    // Only a small part of a waiting body is in the server's buffers.
    private const int WaitingPerTaken = 4;

    private readonly MemoryBudget _bodies;
    private readonly MemoryBudget _answers;

    public BodyMemory(TimeProvider time)
        : this(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / PartOfMemory, time)
    {
    }

    public BodyMemory(long limit, TimeProvider time)
    {
        var most = Math.Clamp(limit, LeastLimit, LargestLimit);
        _bodies = new MemoryBudget(most, WaitingPerTaken * most, time);

        // A request that waits to read a value has no body, so any number may wait.
        _answers = new MemoryBudget(most, long.MaxValue, time);
    }

    /// <summary>Reads the body.</summary>
    /// <exception cref="ProblemException">The server has too many large bodies.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(HttpContext context)
    {
        var length = context.Request.ContentLength;
        if (length > Small)
            await EnterAsync(context, length.Value);
        using var text = new MemoryStream((int)Math.Min(length ?? Small, int.MaxValue / 2));
        var isCounted = length is not null;
        var buffer = new byte[Math.Min(length ?? Small, Small)];
        while (await context.Request.Body.ReadAsync(buffer, context.RequestAborted) is var read and > 0)
        {
            text.Write(buffer, 0, read);
            if (isCounted || text.Length <= Small)
                continue;
            await EnterAsync(context, context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize ?? LeastLimit);
            isCounted = true;
        }

        return text.GetBuffer().AsMemory(0, (int)text.Length);
    }

    /// <summary>Waits until the memory for the body of a request is available.</summary>
    /// <inheritdoc cref="MemoryBudget.TakeAsync(HttpContext, long)"/>
    public async ValueTask<IDisposable> EnterAsync(HttpContext context, long bytes)
    {
        try
        {
            return await _bodies.TakeAsync(context, bytes);
        }
        catch (ProblemException) when (context.Request.Headers.Expect.Count == 0)
        {
            // Many clients read no response before they have sent the whole body. A client that asks first (Expect: 100-continue) sends none.
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            throw;
        }
    }

    /// <summary>Waits until the memory for the values in a response is available.</summary>
    /// <inheritdoc cref="EnterAsync"/>
    public ValueTask<IDisposable> EnterAnswerAsync(HttpContext context, long bytes) => _answers.TakeAsync(context, bytes);

    /// <summary>Same, for one of many messages in a response. Only the result releases the memory.</summary>
    public ValueTask<IDisposable> EnterMessageAsync(long bytes, CancellationToken cancellationToken) => _answers.TakeAsync(bytes, cancellationToken);

    public void Dispose()
    {
        _bodies.Dispose();
        _answers.Dispose();
    }
}
