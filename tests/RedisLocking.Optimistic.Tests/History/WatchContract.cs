using System.Text.Json;
using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests watches, which stream changes.</summary>
public abstract class WatchContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    [Fact]
    public async Task Watch_from_a_revision_returns_past_and_future_changes_once_and_in_order()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        await Store.PutAsync("a", 1);
        var watch = CollectChangesAsync(KeyRange.All, startRevision, 300);
        for (var number = 2; number <= 299; number++)
            await OtherStore.PutAsync("a", number);
        await OtherStore.DeleteAsync("a");

        var changes = await watch.WithTestTimeout();

        changes.Select(change => change.Entry?.Value).ShouldBe([.. Enumerable.Range(1, 299).Select(number => (int?)number), null]);
        changes.Select(change => change.Revision).ShouldBeInOrder();
    }

    [Fact]
    public async Task Watch_can_resume_between_two_changes_of_one_transaction()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        await Store.ChangeAllAsync([EntryChange.Put("a", 1), EntryChange.Put("b", 1)]);
        var handled = (await CollectChangesAsync(KeyRange.All, startRevision, 1).WithTestTimeout())[0];

        var next = await Store.WatchAsync<int>(KeyRange.All, handled.Position).FirstAsync().AsTask().WithTestTimeout();
        var listed = await Store.ListChangesAsync<int>(KeyRange.All, handled.Position).SingleAsync();

        new[] { handled.Key, next.Key }.ShouldBe(["a", "b"], ignoreOrder: true);
        next.Revision.ShouldBe(handled.Revision);
        listed.ShouldBe(next);
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.WatchAsync<int>(KeyRange.All, new ChangePosition(1, -1)).FirstAsync());
    }

    [Fact]
    public async Task Watch_without_a_revision_starts_with_the_next_change()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        await Store.PutAsync("a", -1);
        var watch = CollectChangesAsync(KeyRange.Key("a"), after: null, 3);

        // The start of the watch isn't observable, so keep writing until the watch has received three changes.
        for (var number = 0; !watch.IsCompleted; number++)
            await OtherStore.PutAsync("a", number);

        var first = (await watch)[0].Entry!.Value;

        first.ShouldBeGreaterThanOrEqualTo(0);
        (await watch).Select(change => change.Entry!.Value).ShouldBe([first, first + 1, first + 2]);
    }

    [Fact]
    public async Task Key_prefix_and_group_watches_return_only_matching_changes()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("other", 0)).ModifyRevision;
        var keyWatch = CollectChangesAsync(KeyRange.Key("a"), startRevision, 2);
        var prefixWatch = CollectChangesAsync(KeyRange.Prefix("a"), startRevision, 3);
        var groupWatch = CollectChangesAsync(KeyRange.Group("g"), startRevision, 1);

        foreach (var changed in (string[])["a", "ab", "{g}:a", "b", "a"])
            await OtherStore.PutAsync(changed, 1);

        (await keyWatch.WithTestTimeout()).Select(change => change.Key).ShouldBe(["a", "a"]);
        (await prefixWatch.WithTestTimeout()).Select(change => change.Key).ShouldBe(["a", "ab", "a"]);
        (await groupWatch.WithTestTimeout()).Select(change => change.Key).ShouldBe(["{g}:a"]);
    }

    [Fact]
    public async Task Watch_throws_when_it_falls_behind_the_retained_history()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        await using var watch = Store.WatchAsync<int>(KeyRange.All, startRevision).GetAsyncEnumerator();
        await Store.PutAsync("a", 1);
        (await watch.MoveNextAsync().AsTask().WithTestTimeout()).ShouldBeTrue();

        await Store.PutAsync("a", 2);
        await Store.History.CompactAsync(StoreLimits.MaxNumber);

        await Should.ThrowAsync<HistoryCompactedException>(() => watch.MoveNextAsync().AsTask().WithTestTimeout());
    }

    [Fact]
    public async Task Watch_throws_when_it_is_canceled_or_history_is_disabled()
    {
        await Should.ThrowAsync<InvalidOperationException>(() => CollectChangesAsync(KeyRange.All, after: null, 1));
        await Store.History.EnableAsync(new HistoryLimits());
        using var cancel = new CancellationTokenSource();
        var watch = Store.WatchAsync<int>(KeyRange.All, cancellationToken: cancel.Token).FirstAsync().AsTask();

        await cancel.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => watch.WithTestTimeout());
    }

    [Fact]
    public async Task Overlapping_watches_from_different_positions_each_return_their_changes_once_and_in_order()
    {
        const int endMarker = -1; // The last value of each key, at which the watches stop.
        string[] keys = ["a", "ab", "b", "{g}:a", "ä{g}"];
        KeyRange[] ranges = [KeyRange.All, KeyRange.Key("a"), KeyRange.Prefix("a"), KeyRange.Prefix("ä"), KeyRange.Group("g")];
        await Store.History.EnableAsync(new HistoryLimits());
        List<long> revisions = [(await Store.PutAsync("other", 0)).ModifyRevision];
        var random = new Random(44);
        var watches = new List<(KeyRange Range, long After, int MaxCount, Task<List<Change<int>>> Changes)>();
        for (var round = 0; round < 150; round++)
        {
            var range = ranges[random.Next(ranges.Length)];
            var after = revisions[random.Next(revisions.Count)];
            var maxCount = random.Next(1, 500);
            var watch = Store.WatchAsync<int>(range, after)
                .TakeWhile(change => change.Entry!.Value != endMarker)
                .Take(maxCount)
                .ToListAsync()
                .AsTask();
            watches.Add((range, after, maxCount, watch));

            var changedKeys = keys.Where(_ => random.Next(2) == 0).Append("other");
            var result = await OtherStore.Txn().Then([.. changedKeys.Select(key => Op.Put(key, round))]).CommitAsync();
            revisions.Add(result.Revision);
        }

        var allChanges = await Store.ListChangesAsync<int>(KeyRange.All, revisions[0]).ToListAsync();
        await OtherStore.ChangeAllAsync([.. keys.Select(key => EntryChange.Put(key, endMarker))]);

        foreach (var (range, after, maxCount, changes) in watches)
        {
            var expected = allChanges.Where(change => change.Revision > after && range.Contains(change.Key)).Take(maxCount);
            (await changes.WithTestTimeout()).ShouldBe(expected);
        }
    }

    [Fact]
    public async Task Slow_consumer_misses_no_changes_and_does_not_block_other_watches()
    {
        const int changeCount = 12;
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", "")).ModifyRevision;
        await using var slow = Store.WatchAsync<string>(KeyRange.All, startRevision).GetAsyncEnumerator();
        await using var quick = Store.WatchAsync<string>(KeyRange.All, startRevision).GetAsyncEnumerator();
        await OtherStore.PutAsync("a", "first");
        await Task.WhenAll(slow.NextAsync(), quick.NextAsync());

        // These changes exceed the buffer of one consumer.
        for (var length = 500_000; length < 500_000 + changeCount; length++)
        {
            await OtherStore.PutAsync("a", new string('a', length));
            (await quick.NextAsync()).Entry!.Value.Length.ShouldBe(length);
        }

        for (var length = 500_000; length < 500_000 + changeCount; length++)
            (await slow.NextAsync()).Entry!.Value.Length.ShouldBe(length);
        await OtherStore.PutAsync("a", "last");
        (await slow.NextAsync()).Entry!.Value.ShouldBe("last");
    }

    [Fact]
    public async Task Canceling_a_watch_does_not_affect_other_watches()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        using var cancel = new CancellationTokenSource();
        var canceled = Store.WatchAsync<int>(KeyRange.All, startRevision, cancel.Token).FirstAsync().AsTask();
        var other = CollectChangesAsync(KeyRange.All, startRevision, 1);

        await cancel.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => canceled.WithTestTimeout());
        await OtherStore.PutAsync("a", 1);

        (await other.WithTestTimeout()).Single().Entry!.Value.ShouldBe(1);
    }

    [Fact]
    public async Task Watch_from_a_compacted_revision_does_not_affect_other_watches()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var compactedRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        var oldestRevision = (await Store.PutAsync("a", 1)).ModifyRevision;
        await Store.History.CompactAsync(oldestRevision);

        var rejected = CollectChangesAsync(KeyRange.All, compactedRevision, 1);
        var other = CollectChangesAsync(KeyRange.All, oldestRevision, 1);
        await OtherStore.PutAsync("a", 2);

        (await Should.ThrowAsync<HistoryCompactedException>(() => rejected.WithTestTimeout())).OldestRevision.ShouldBe(oldestRevision);
        (await other.WithTestTimeout()).Single().Entry!.Value.ShouldBe(2);
    }

    [Fact]
    public async Task Watch_of_an_idle_range_advances_and_reports_its_position()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startPosition = ChangePosition.EndOf((await Store.PutAsync("quiet", 0)).ModifyRevision);
        await using var pages = ((IRangeHistory)Store.History).WatchRangeAsync(KeyRange.Key("quiet"), startPosition).GetAsyncEnumerator();
        await Tested.SkipRevisionsAsync(TimeSpan.FromSeconds(2));
        var busy = await OtherStore.PutAsync("busy", 0);

        var emptyPage = await pages.NextAsync();
        await Store.History.CompactAsync(StoreLimits.MaxNumber);
        await OtherStore.PutAsync("quiet", 1);

        emptyPage.Changes.Count.ShouldBe(0);
        emptyPage.Position!.Value.Revision.ShouldBe(busy.ModifyRevision);
        (await pages.NextAsync()).Changes.Single().Key.ShouldBe("quiet");
        (await Store.ListChangesAsync<int>(KeyRange.Key("quiet"), emptyPage.Position.Value).SingleAsync()).Entry!.Value.ShouldBe(1);
    }

    [Fact]
    public async Task Unreadable_change_reports_the_position_to_resume_from()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        await Store.PutAsync("a", "ten");
        await Store.PutAsync("a", 10);

        var unreadable = (await Should.ThrowAsync<JsonException>(() => CollectChangesAsync(KeyRange.All, startRevision, 1).WithTestTimeout()))
            .ShouldBeOfType<UnreadableChangeException>();

        unreadable.Key.ShouldBe("a");
        unreadable.Message.ShouldContain("The value of 'a' cannot be read as Int32");
        (await Store.WatchAsync<int>(KeyRange.All, unreadable.Position).FirstAsync().AsTask().WithTestTimeout()).Entry!.Value.ShouldBe(10);
    }

    private Task<List<Change<int>>> CollectChangesAsync(KeyRange range, long? after, int count) =>
        Store.WatchAsync<int>(range, after).Take(count).ToListAsync().AsTask();
}
