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
    private static readonly TimeSpan Heartbeat = TimeSpan.FromSeconds(15);

    /// <summary>Returns whether the request accepts an event stream.</summary>
    public static bool IsWanted(HttpRequest request) =>
        request.GetTypedHeaders().Accept.Any(one => one.Quality != 0 && one.MediaType.Equals(ContentType, StringComparison.OrdinalIgnoreCase));

    /// <summary>Formats an event. A client that reconnects sends the last ID that it received.</summary>
    public static byte[] Message<T>(string type, T data, JsonTypeInfo<T> json, string? id = null)
    {
        var idLine = id is null ? "" : $"id: {id}\n";

        // JSON escapes line breaks, so the data is a single line.
        return [.. Encoding.UTF8.GetBytes($"{idLine}event: {type}\ndata: "), .. JsonSerializer.SerializeToUtf8Bytes(data, json), .. "\n\n"u8];
    }

    /// <summary>Formats a message that only sets the ID that a client sends when it reconnects. Clients raise no event for it.</summary>
    public static byte[] Position(string id) => Encoding.UTF8.GetBytes($"id: {id}\n\n");

    /// <summary>Sends the events until there are no more.</summary>
    /// <param name="response">The response, which has not started yet.</param>
    /// <param name="messages">The events.</param>
    /// <param name="time">The clock for heartbeats and write timeouts.</param>
    /// <param name="leaving">Canceled when the client disconnects or the service shuts down. The response then completes without an error.</param>
    public static async Task SendAsync(HttpResponse response, IAsyncEnumerable<byte[]> messages, TimeProvider time, CancellationToken leaving)
    {
        response.ContentType = ContentType;
        response.Headers.CacheControl = "no-cache, no-store";
        response.Headers["X-Accel-Buffering"] = "no";
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(leaving);
        var next = messages.GetAsyncEnumerator(stop.Token);
        var more = Task.FromResult(false);
        try
        {
            await response.Body.WriteAsync(": events follow\n\n"u8.ToArray(), leaving);
            using var heartbeat = new PeriodicTimer(Heartbeat, time);
            var beat = heartbeat.WaitForNextTickAsync(leaving).AsTask();
            more = next.MoveNextAsync().AsTask();
            while (true)
            {
                // Flush only when no event is ready, so that available events are sent together.
                if (!more.IsCompleted)
                    await response.Body.FlushAsync(leaving);
                if (await Task.WhenAny(more, beat) == more)
                {
                    if (!await more)
                        return;
                    await WriteAsync(response, next.Current, time, leaving);
                    more = next.MoveNextAsync().AsTask();
                }
                else
                {
                    await beat;
                    await WriteAsync(response, ": still here\n\n"u8.ToArray(), time, leaving);
                    beat = heartbeat.WaitForNextTickAsync(leaving).AsTask();
                }
            }
        }
        catch (OperationCanceledException) when (leaving.IsCancellationRequested)
        {
            // The client has disconnected, or the service is shutting down and the client will reconnect to another instance.
        }
        finally
        {
            // The pending read must complete before the enumerator is disposed.
            await stop.CancelAsync();
            await ((Task)more).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await next.DisposeAsync();
        }
    }

    private static async Task WriteAsync(HttpResponse response, byte[] message, TimeProvider time, CancellationToken leaving)
    {
        for (var offset = 0; offset < message.Length; offset += ChunkSize)
        {
            var chunk = message.AsMemory(offset, Math.Min(ChunkSize, message.Length - offset));
            var write = response.Body.WriteAsync(chunk, leaving).AsTask();
            await write.WaitAsync(WriteTimeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!write.IsCompleted)
                Disconnect(response.HttpContext);
            await write;
        }
    }

    private static void Disconnect(HttpContext context)
    {
        var disconnect = context.RequestServices.GetRequiredService<SlowClients>().CreateDisconnectCallback(context);
        disconnect();
    }
}
