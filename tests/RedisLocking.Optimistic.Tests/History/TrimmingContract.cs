using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests limits that trim the history of individual entries, and their effect on readers of other entries.</summary>
public abstract class TrimmingContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private static readonly TimeSpan Later = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task A_busy_entry_ends_only_the_history_of_ranges_that_contain_it()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 2 });
        var began = (await Store.PutAsync("other", 0)).ModifyRevision;
        await Store.PutAsync("{quiet}:a", 1);
        var handled = await Store.ListChangesAsync<int>(KeyRange.All, began).SingleAsync();
        await Store.PutAsync("{quiet}:a", 2);
        for (var number = 0; number < 5; number++)
            await OtherStore.PutAsync("{busy}:a", number);

        await Tested.SkipRevisionsAsync(Later);
        await OtherStore.PutAsync("{busy}:a", 5);

        foreach (var quiet in (KeyRange[])[KeyRange.Key("{quiet}:a"), KeyRange.Prefix("{q"), KeyRange.Group("quiet")])
        {
            (await ValuesAsync(quiet, began)).ShouldBe([1, 2]);
            (await Store.WatchAsync<int>(quiet, handled.Position).FirstAsync().AsTask().WithPatience()).Entry!.Value.ShouldBe(2);
        }

        foreach (var busy in (KeyRange[])[KeyRange.Key("{busy}:a"), KeyRange.Prefix("{"), KeyRange.Group("busy"), KeyRange.All])
        {
            var refused = await Should.ThrowAsync<HistoryCompactedException>(
                async () => await Store.WatchAsync<int>(busy, handled.Position).FirstAsync().AsTask().WithPatience());
            (await ValuesAsync(busy, refused.OldestRevision)).ShouldBe([4, 5]);
        }
    }

    [Fact]
    public async Task A_compaction_ends_the_history_of_quiet_entries_too()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        var began = (await Store.PutAsync("busy", 0)).ModifyRevision;
        var quiet = await Store.PutAsync("quiet", 1);
        await Store.PutAsync("busy", 1);
        await Tested.SkipRevisionsAsync(Later);
        await Store.PutAsync("busy", 2);

        await Store.History.CompactAsync(quiet.ModifyRevision);

        await Should.ThrowAsync<HistoryCompactedException>(() => ValuesAsync(KeyRange.Key("quiet"), began));
    }

    [Fact]
    public async Task No_change_is_skipped_when_more_entries_were_trimmed_than_the_history_can_name()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        var began = (await Store.PutAsync("other", 0)).ModifyRevision;
        await Store.PutAsync("first", 1);
        await PutManyAsync();
        await Tested.SkipRevisionsAsync(Later);

        await Store.PutAsync("first", 2);
        await PutManyAsync();

        await Should.ThrowAsync<HistoryCompactedException>(() => ValuesAsync(KeyRange.Key("first"), began));
        await Should.ThrowAsync<HistoryCompactedException>(() => ValuesAsync(KeyRange.Key("999"), began));

        async Task PutManyAsync() => await Store.ChangeAllAsync(
            [.. Enumerable.Range(0, StoreLimits.MaxOperations).Select(number => EntryChange.Put($"{number}", 0))]);
    }

    [Fact]
    public async Task Deleted_and_ended_entries_are_forgotten_after_their_age_and_others_are_not()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var quiet = await Store.PutAsync("quiet", 1);
        var deleted = await Store.PutAsync("deleted", 1);
        var ended = await Store.PutAsync("{g}:ended", 1, Lifetime.Of(TimeSpan.FromMilliseconds(1)));
        var again = await Store.PutAsync("again", 1);
        await Store.Txn().Then(Op.Delete("deleted"), Op.Delete("again")).CommitAsync();
        await Store.PutAsync("again", 2);
        await Store.PutAsync("quiet", 2);
        await Eventually.BecomesTrueAsync(async () => await Store.GetAsync<int>("{g}:ended") is null, "the entry has expired");
        await Store.History.EnableAsync(new HistoryLimits { MaxAgeOfDeleted = TimeSpan.FromMinutes(1) });
        var recent = await Store.PutAsync("recent", 1);
        (await Store.GetAsOfAsync<int>("deleted", deleted.ModifyRevision)).ShouldBe(deleted);

        await Tested.SkipRevisionsAsync(Later);
        await Store.DeleteAsync("recent");

        foreach (var forgotten in (Entry<int>[])[deleted, ended])
        {
            var refused = await Should.ThrowAsync<HistoryCompactedException>(
                async () => await Store.GetAsOfAsync<int>(forgotten.Key, forgotten.ModifyRevision));
            (await Store.GetAsOfAsync<int>(forgotten.Key, refused.OldestRevision)).ShouldBeNull();
            await Should.ThrowAsync<HistoryCompactedException>(() => ValuesAsync(KeyRange.Key(forgotten.Key), quiet.ModifyRevision));
        }

        foreach (var kept in (Entry<int>[])[quiet, again, recent])
            (await Store.GetAsOfAsync<int>(kept.Key, kept.ModifyRevision)).ShouldBe(kept);
        (await ValuesAsync(KeyRange.Key("quiet"), quiet.ModifyRevision)).ShouldBe([2]);
        Should.Throw<ArgumentOutOfRangeException>(() => new HistoryLimits { MaxAgeOfDeleted = TimeSpan.FromSeconds(59) })
            .Message.ShouldContain("between 1 min and 3,650 days");
    }

    [Fact]
    public async Task A_forgotten_entry_does_not_refuse_a_reader_before_the_oldest_change()
    {
        var began = (await Store.PutAsync("other", 0)).ModifyRevision;
        await Store.History.EnableAsync(new HistoryLimits { MaxAgeOfDeleted = TimeSpan.FromMinutes(1) });
        began = (await Should.ThrowAsync<HistoryCompactedException>(() => ValuesAsync(KeyRange.All, began))).OldestRevision;
        await Store.PutAsync("session", 1);
        await Store.PutAsync("settings", 1);
        await Store.DeleteAsync("session");

        await Tested.SkipRevisionsAsync(Later);
        await Store.PutAsync("other", 1);

        (await ValuesAsync(KeyRange.Key("settings"), began)).ShouldBe([1]);
        await Should.ThrowAsync<HistoryCompactedException>(() => ValuesAsync(KeyRange.Key("session"), began));
    }

    [Fact]
    public async Task A_watch_reads_past_transactions_that_have_lost_some_of_their_changes()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        var began = (await Store.PutAsync("settings", 0)).ModifyRevision;
        for (var number = 0; number < 120; number++)
            await Store.ChangeAllAsync([EntryChange.Put("busy", number), EntryChange.Put($"order:{number}", 0)]);
        await Tested.SkipRevisionsAsync(Later);
        for (var number = 0; number < 8; number++)
            await Store.PutAsync("busy", number);
        await Store.PutAsync("settings", 1);

        (await Store.WatchAsync<int>(KeyRange.Key("settings"), began).FirstAsync().AsTask().WithPatience()).Entry!.Value.ShouldBe(1);
    }

    private async Task<List<int?>> ValuesAsync(KeyRange range, long after) =>
        await Store.ListChangesAsync<int>(range, after).Select(change => change.Entry?.Value).ToListAsync();
}
