using System.Text;
using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Optimistic.Tests.Listing;

/// <summary>Tests listing and counting in the in-memory store.</summary>
[Tier.Unit]
public sealed class MemoryIndexTests
{
    // Includes the highest characters in UTF-16 order and in UTF-8 order.
    private static readonly string[] Fragments = ["a", "b", "{a}", "{ab}", "}", "\0", "\uFFFF", "\U0001F600", "\U0010FFFF"];

    private static readonly Comparer<string> Utf8Order =
        Comparer<string>.Create((left, right) => Encoding.UTF8.GetBytes(left).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(right)));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Pages_and_counts_match_a_sorted_model(int seed)
    {
        var random = new Random(seed);
        var store = new InMemoryVersionedStore(timeProvider: new FakeTimeProvider());
        var model = new SortedSet<string>(Utf8Order);
        for (var step = 0; step < 300; step++)
        {
            var added = CreateKey();
            await store.PutAsync(added, step);
            model.Add(added);
            var removed = CreateKey();
            await store.DeleteAsync(removed);
            model.Remove(removed);

            KeyRange[] ranges = [KeyRange.All, KeyRange.Group("a"), KeyRange.Prefix(CreateKey()), KeyRange.Key(CreateKey())];
            var range = random.GetItems(ranges, 1)[0];
            var candidate = CreateKey();
            var after = range.Contains(candidate) ? candidate : null;
            var page = await store.ListAsync<int>(range, after, limit: 5);

            var remaining = model.Where(key => range.Contains(key) && (after is null || Utf8Order.Compare(key, after) > 0)).ToList();
            page.Entries.Select(entry => entry.Key).ShouldBe(remaining.Take(5));
            page.Count.ShouldBe(model.Count(range.Contains));
            (page.Next is not null).ShouldBe(remaining.Count > 5);
        }

        string CreateKey() => string.Concat(random.GetItems(Fragments, random.Next(1, 4)));
    }

    [Fact]
    public async Task Page_allocations_do_not_depend_on_the_size_of_the_range()
    {
        var small = await MeasurePageAsync(100);
        var large = await MeasurePageAsync(10_000);

        large.ShouldBeLessThan(2 * small);
    }

    private static async Task<long> MeasurePageAsync(int count)
    {
        var store = new InMemoryVersionedStore(timeProvider: new FakeTimeProvider());
        for (var index = 0; index < count; index++)
            await store.PutAsync($"order:{index}", index);
        var request = new RangeRequest(KeyRange.Prefix("order:"), after: null, limit: 10);
        await store.ReadRangeAsync(request); // Exclude one-time allocations.

        // The in-memory store completes synchronously, so the call stays on this thread.
        var before = GC.GetAllocatedBytesForCurrentThread();
        await store.ReadRangeAsync(request);
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
