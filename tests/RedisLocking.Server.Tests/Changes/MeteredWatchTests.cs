using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Optimistic;
using RedisLocking.Server.Changes;
using RedisLocking.Server.Tests.Limits;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Changes;

[Tier.Unit]
public sealed class MeteredWatchTests
{
    private const int Limit = 8 * 1024 * 1024;

    [Fact]
    public async Task Listener_rereads_its_page_after_a_long_wait_and_holds_memory_until_disposed()
    {
        var store = new InMemoryVersionedStore();
        var time = new FakeTimeProvider();
        await store.History.EnableAsync(new HistoryLimits());
        var startPosition = ChangePosition.EndOf((await store.PutAsync("a", "")).ModifyRevision);
        await store.PutAsync("a", new string('a', 100_000));
        using var memory = TestMemory.Create(Limit, time);
        var context = new DefaultHttpContext();

        // Use the whole budget, so that the large page has to wait for memory.
        var otherReservation = await memory.ReserveMessageAsync(context, Limit, CancellationToken.None);
        var watch = new MeteredWatch(context, (IRangeHistory)store.History, KeyRange.All, memory, time);
        var pages = watch.WatchAsync(startPosition, CancellationToken.None).GetAsyncEnumerator();
        var waiting = pages.MoveNextAsync().AsTask();

        // After one second, the watch drops its page. It reads the page again when memory is available, so the page also includes the later change.
        time.Advance(TimeSpan.FromSeconds(1));
        await store.PutAsync("b", "");
        otherReservation.Dispose();

        (await waiting.WithTestTimeout()).ShouldBeTrue();
        pages.Current.Changes.Select(change => change.Key).ShouldBe(["a", "b"]);
        var fullReservation = memory.ReserveMessageAsync(context, Limit, CancellationToken.None).AsTask();
        fullReservation.IsCompleted.ShouldBeFalse();
        await pages.DisposeAsync();
        (await fullReservation.WithTestTimeout()).Dispose();
    }
}
