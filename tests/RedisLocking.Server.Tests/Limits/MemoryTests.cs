using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Events;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Limits;

/// <summary>Tests the limits on large request bodies and open event streams.</summary>
[Tier.Unit]
public sealed class MemoryTests
{
    [Fact]
    public async Task Large_bodies_are_queued_and_get_429_when_the_queue_is_full()
    {
        const int megabyte = 1024 * 1024;
        using var memory = TestMemory.Create(limit: 8 * megabyte, new FakeTimeProvider());
        using var wholeBudget = await memory.ReserveBodyAsync(new DefaultHttpContext(), 8 * megabyte);

        // The queue's capacity is four times the limit, so these requests fill it.
        var waiting = Enumerable.Range(0, 32).Select(_ => memory.ReserveBodyAsync(new DefaultHttpContext(), megabyte).AsTask()).ToList();

        var rejected = await Should.ThrowAsync<ProblemException>(async () => await memory.ReserveBodyAsync(new DefaultHttpContext(), megabyte));

        rejected.Status.ShouldBe(StatusCodes.Status429TooManyRequests);
        waiting.ShouldAllBe(task => !task.IsCompleted);
        wholeBudget.Dispose();
        await Task.WhenAll(waiting.Take(8)).WithTestTimeout();
        waiting.Skip(8).ShouldAllBe(task => !task.IsCompleted);
    }

    [Fact]
    public async Task Body_without_Content_Length_is_read_completely()
    {
        await using var service = await TestService.StartAsync();
        var value = $"\"{new string('a', 500_000)}\"";

        var put = await service.Http.PutAsync("/v1/kv/a", new StreamedText(value), ("If-None-Match", "*"));

        put.Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.GetAsync("/v1/kv/a")).Text.ShouldBe(value);
    }

    [Fact]
    public async Task Event_listeners_above_the_limit_get_429()
    {
        await using var service = await TestService.StartAsync();
        var feed = service.Services.GetRequiredService<EventFeed>();
        var listeners = Enumerable.Range(0, EventFeed.MaxSubscribers).Select(_ => feed.TrySubscribe(_ => true).ShouldNotBeNull()).ToList();

        var rejected = await service.Http.GetAsync("/v1/events");
        listeners[0].Dispose();
        listeners[0].Dispose(); // Disposing twice must not make room for a second listener.
        await using var events = await service.Http.ListenAsync();

        rejected.Status.ShouldBe(HttpStatusCode.TooManyRequests);
        rejected.Headers["Retry-After"].ShouldBe("1");
        feed.TrySubscribe(_ => true).ShouldBeNull();
    }

    private sealed class StreamedText : HttpContent
    {
        private readonly string _text;

        public StreamedText(string text)
        {
            _text = text;
            Headers.ContentType = new("application/json");
        }

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await using var writer = new StreamWriter(stream, leaveOpen: true);
            await writer.WriteAsync(_text);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
