using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Server.Bodies;

namespace RedisLocking.Server.Streaming;

/// <summary>Writes a stream of server-sent events, with periodic heartbeat comments.</summary>
internal static class ServerSentEvents
{
    public const string ContentType = "text/event-stream";

    // A large event is written in chunks, so that the write timeout measures progress and the response buffer holds no copy of the event.
    private const int ChunkSize = 32 * 1024;

    /// <summary>How long a write can be blocked before the listener is disconnected.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The interval of the heartbeat comments, which keep proxies from closing an idle stream.</summary>
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(15);

    /// <summary>Determines whether the request accepts an event stream.</summary>
    public static bool IsRequested(HttpRequest request) =>
        request.GetTypedHeaders().Accept.Any(accepted => accepted.Quality != 0 && accepted.MediaType.Equals(ContentType, StringComparison.OrdinalIgnoreCase));

    /// <summary>Formats an event. A client that reconnects sends the last ID that it received.</summary>
    public static byte[] FormatEvent<T>(string type, T data, JsonTypeInfo<T> json, string? id = null)
    {
        var idLine = id is null ? "" : $"id: {id}\n";

        // JSON escapes line breaks, so the data is a single line.
        return [.. Encoding.UTF8.GetBytes($"{idLine}event: {type}\ndata: "), .. JsonSerializer.SerializeToUtf8Bytes(data, json), .. "\n\n"u8];
    }

    /// <summary>Formats a message that only sets the ID that a client sends when it reconnects. Clients raise no event for it.</summary>
    public static byte[] FormatId(string id) => Encoding.UTF8.GetBytes($"id: {id}\n\n");

    /// <summary>Sends the events until there are no more.</summary>
    /// <param name="response">The response, which has not started yet.</param>
    /// <param name="messages">The events.</param>
    /// <param name="time">The clock for heartbeats and write timeouts.</param>
    /// <param name="cancellationToken">Closes the stream. The response then completes without an error.</param>
    public static async Task SendAsync(HttpResponse response, IAsyncEnumerable<byte[]> messages, TimeProvider time, CancellationToken cancellationToken)
    {
        response.ContentType = ContentType;
        response.Headers.CacheControl = "no-cache, no-store";
        response.Headers["X-Accel-Buffering"] = "no"; // Otherwise, nginx buffers the events.

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var enumerator = messages.GetAsyncEnumerator(stop.Token);
        var moveNext = Task.FromResult(false); // A completed placeholder, so that the finally block can await it before the first read.
        try
        {
            await WriteAsync(response, ": events follow\n\n"u8.ToArray(), time, cancellationToken);
            using var heartbeat = new PeriodicTimer(HeartbeatInterval, time);
            var nextHeartbeat = heartbeat.WaitForNextTickAsync(cancellationToken).AsTask();
            moveNext = enumerator.MoveNextAsync().AsTask();
            while (true)
            {
                // Flush only when no event is ready, so that available events are sent together.
                if (!moveNext.IsCompleted)
                    await WaitForWriteAsync(response.Body.FlushAsync(CancellationToken.None), response.HttpContext, time, cancellationToken);

                var completed = await Task.WhenAny(moveNext, nextHeartbeat);
                if (completed == moveNext)
                {
                    var hasNext = await moveNext;
                    if (!hasNext)
                        return;
                    await WriteAsync(response, enumerator.Current, time, cancellationToken);
                    moveNext = enumerator.MoveNextAsync().AsTask();
                }
                else
                {
                    await nextHeartbeat;
                    await WriteAsync(response, ": still here\n\n"u8.ToArray(), time, cancellationToken);
                    nextHeartbeat = heartbeat.WaitForNextTickAsync(cancellationToken).AsTask();
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The client has disconnected, or must reconnect because the service is shutting down or the API key was revoked.
        }
        finally
        {
            // The pending read must complete before the enumerator is disposed.
            await stop.CancelAsync();
            await ((Task)moveNext).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await enumerator.DisposeAsync();
        }
    }

    private static async Task WriteAsync(HttpResponse response, byte[] message, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var offset = 0; offset < message.Length; offset += ChunkSize)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var chunk = message.AsMemory(offset, Math.Min(ChunkSize, message.Length - offset));
            var write = response.Body.WriteAsync(chunk, CancellationToken.None).AsTask();
            await WaitForWriteAsync(write, response.HttpContext, time, cancellationToken);
        }
    }

    /// <summary>Waits for a write. If it's still blocked at the timeout or at cancellation, aborts the request, which completes the write.</summary>
    /// <remarks>The write must not receive the token. Kestrel resets the connection of a canceled write, even if that write isn't blocked.</remarks>
    private static async Task WaitForWriteAsync(Task write, HttpContext context, TimeProvider time, CancellationToken cancellationToken)
    {
        await write.WaitAsync(WriteTimeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!write.IsCompleted)
        {
            if (cancellationToken.IsCancellationRequested)
                context.Abort();
            else
                DisconnectSlowClient(context);
        }

        await write;
    }

    private static void DisconnectSlowClient(HttpContext context)
    {
        var disconnect = context.RequestServices.GetRequiredService<SlowClients>().CreateDisconnectCallback(context);
        disconnect();
    }
}
