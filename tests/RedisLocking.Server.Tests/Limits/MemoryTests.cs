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
    public async Task Large_bodies_wait_for_their_turn_and_too_many_are_refused()
    {
        const int megabyte = 1024 * 1024;
        using var memory = TestMemory.Create(limit: 8 * megabyte, new FakeTimeProvider());
        using var first = await memory.EnterAsync(new DefaultHttpContext(), 8 * megabyte);
        var waiting = Enumerable.Range(0, 32).Select(_ => memory.EnterAsync(new DefaultHttpContext(), megabyte).AsTask()).ToList();

        var refused = await Should.ThrowAsync<ProblemException>(async () => await memory.EnterAsync(new DefaultHttpContext(), megabyte));

        refused.Status.ShouldBe(StatusCodes.Status429TooManyRequests);
        waiting.ShouldAllBe(one => !one.IsCompleted);
        first.Dispose();
        await Task.WhenAll(waiting.Take(8)).WithPatience();
        waiting.Skip(8).ShouldAllBe(one => !one.IsCompleted);
    }

    [Fact]
    public async Task A_body_without_a_length_is_read_whole()
    {
        await using var service = await TestService.StartAsync();
        var value = $"\"{new string('a', 500_000)}\"";

        var put = await service.Http.PutAsync("/v1/kv/a", new StreamedText(value), ("If-None-Match", "*"));

        put.Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.GetAsync("/v1/kv/a")).Text.ShouldBe(value);
    }

    [Fact]
    public async Task More_listeners_than_may_listen_are_refused()
    {
        await using var service = await TestService.StartAsync();
        var feed = service.Services.GetRequiredService<EventFeed>();
        var listeners = Enumerable.Range(0, EventFeed.MostListeners).Select(_ => feed.TrySubscribe().ShouldNotBeNull()).ToList();

        var refused = await service.Http.GetAsync("/v1/events");
        listeners[0].Dispose();
        listeners[0].Dispose();
        await using var heard = await service.Http.ListenAsync();

        refused.Status.ShouldBe(HttpStatusCode.TooManyRequests);
        refused.Headers["Retry-After"].ShouldBe("1");
        feed.TrySubscribe().ShouldBeNull();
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
