using System.Net.ServerSentEvents;
using System.Text.Json;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Hosting;

/// <summary>Reads server-sent events from a response.</summary>
internal sealed class EventStream : IAsyncDisposable
{
    private readonly HttpResponseMessage _response;
    private readonly SseParser<string> _parser;
    private readonly IAsyncEnumerator<SseItem<string>> _events;

    private EventStream(HttpResponseMessage response, Stream body)
    {
        _response = response;
        _parser = SseParser.Create(body);
        _events = _parser.EnumerateAsync().GetAsyncEnumerator();
    }

    /// <summary>Gets the ID that a browser would send as <c>Last-Event-ID</c>.</summary>
    public string LastId => _parser.LastEventId;

    public static async Task<EventStream> OpenAsync(HttpResponseMessage response) => new(response, await response.Content.ReadAsStreamAsync());

    /// <summary>Returns the next event, or null if the stream has closed.</summary>
    public async Task<(string Type, JsonElement Data)?> NextAsync()
    {
        var next = _events.MoveNextAsync().AsTask();
        var hasEvent = await next.WithTestTimeout();
        if (!hasEvent)
            return null;

        return (_events.Current.EventType, JsonSerializer.Deserialize<JsonElement>(_events.Current.Data));
    }

    /// <summary>Returns the type and lock name of each of the next events.</summary>
    public async Task<string[]> NextAsync(int count)
    {
        var received = new string[count];
        for (var index = 0; index < count; index++)
        {
            var (type, data) = (await NextAsync()).ShouldNotBeNull();
            received[index] = $"{type} {data.GetProperty("name")}";
        }

        return received;
    }

    public ValueTask DisposeAsync()
    {
        _response.Dispose();
        return ValueTask.CompletedTask;
    }
}
