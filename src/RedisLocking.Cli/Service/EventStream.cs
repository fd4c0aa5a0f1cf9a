using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Service;

/// <summary>Reads the events that the lock service sends.</summary>
internal sealed class EventStream(ServiceClient client, TimeSpan timeout, TimeProvider clock)
{
    // The service sends a heartbeat every 15 seconds. If three are missed, the connection is considered dead.
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(45);

    public async IAsyncEnumerable<EventView> ReadAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, $"v1/events?prefix={Uri.EscapeDataString(prefix)}");
        using var response = await client.OpenAsync(ServiceClient.AnyLock, request, timeout, cancellationToken).ConfigureAwait(false);
        var content = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        var stream = new IdleTimeoutStream(content, IdleTimeout, clock);
        await using var streamScope = stream.ConfigureAwait(false);
        var parser = SseParser.Create(stream, (_, data) => JsonSerializer.Deserialize(data, ServiceJson.Default.EventView));
        var events = parser.EnumerateAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
        await using var eventsScope = events.ConfigureAwait(false);
        while (await MoveNextAsync(events, cancellationToken).ConfigureAwait(false))
        {
            if (events.Current.Data is { } lockEvent)
                yield return lockEvent;
        }
        throw client.CreateUnavailableException(ServiceClient.AnyLock, "closed the event stream");
    }

    private async Task<bool> MoveNextAsync(IAsyncEnumerator<SseItem<EventView?>> events, CancellationToken cancellationToken)
    {
        try
        {
            return await events.MoveNextAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (IsStreamFailure(error) && !cancellationToken.IsCancellationRequested)
        {
            throw client.CreateUnavailableException(ServiceClient.AnyLock, $"aborted the event stream ({error.Message})", error);
        }
    }

    private static bool IsStreamFailure(Exception error) => error is IOException or HttpRequestException or TimeoutException or JsonException;
}
