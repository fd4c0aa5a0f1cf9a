using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests limits that trim the history of individual entries, and their effect on readers of other entries.</summary>
public abstract class TrimmingContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private static readonly TimeSpan TimeUntilTrimmable = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Trimming_a_busy_entry_affects_only_the_ranges_that_contain_it()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 2 });
        var startRevision = (await Store.PutAsync("other", 0)).ModifyRevision;
        await Store.PutAsync("{quiet}:a", 1);
        var firstQuietChange = await Store.ListChangesAsync<int>(KeyRange.All, startRevision).SingleAsync();
        await Store.PutAsync("{quiet}:a", 2);
        for (var number = 0; number < 5; number++)
            await OtherStore.PutAsync("{busy}:a", number);

        await Tested.SkipRevisionsAsync(TimeUntilTrimmable);
        await OtherStore.PutAsync("{busy}:a", 5);

        foreach (var quiet in (KeyRange[])[KeyRange.Key("{quiet}:a"), KeyRange.Prefix("{q"), KeyRange.Group("quiet")])
        {
            (await ListValuesAsync(quiet, startRevision)).ShouldBe([1, 2]);
            (await Store.WatchAsync<int>(quiet, firstQuietChange.Position).FirstAsync().AsTask().WithTestTimeout()).Entry!.Value.ShouldBe(2);
        }

        foreach (var busy in (KeyRange[])[KeyRange.Key("{busy}:a"), KeyRange.Prefix("{"), KeyRange.Group("busy"), KeyRange.All])
        {
            var exception = await Should.ThrowAsync<HistoryCompactedException>(
                async () => await Store.WatchAsync<int>(busy, firstQuietChange.Position).FirstAsync().AsTask().WithTestTimeout());
            (await ListValuesAsync(busy, exception.OldestRevision)).ShouldBe([4, 5]);
        }
    }

    [Fact]
    public async Task Compaction_also_removes_the_history_of_idle_entries()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        var startRevision = (await Store.PutAsync("busy", 0)).ModifyRevision;
        var quiet = await Store.PutAsync("quiet", 1);
        await Store.PutAsync("busy", 1);
        await Tested.SkipRevisionsAsync(TimeUntilTrimmable);
        await Store.PutAsync("busy", 2);

        await Store.History.CompactAsync(quiet.ModifyRevision);

        await Should.ThrowAsync<HistoryCompactedException>(() => ListValuesAsync(KeyRange.Key("quiet"), startRevision));
    }

    [Fact]
    public async Task No_change_is_silently_skipped_when_more_entries_are_trimmed_than_the_history_can_track()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        var startRevision = (await Store.PutAsync("other", 0)).ModifyRevision;
        await Store.PutAsync("first", 1);
        await PutManyAsync();
        await Tested.SkipRevisionsAsync(TimeUntilTrimmable);

        await Store.PutAsync("first", 2);
        await PutManyAsync();

        await Should.ThrowAsync<HistoryCompactedException>(() => ListValuesAsync(KeyRange.Key("first"), startRevision));
        await Should.ThrowAsync<HistoryCompactedException>(() => ListValuesAsync(KeyRange.Key("999"), startRevision));

        async Task PutManyAsync() => await Store.ChangeAllAsync(
            [.. Enumerable.Range(0, StoreLimits.MaxOperations).Select(number => EntryChange.Put($"{number}", 0))]);
    }

    [Fact]
    public async Task MaxAgeOfDeleted_removes_the_history_of_only_deleted_and_expired_entries()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var quiet = await Store.PutAsync("quiet", 1);
        var deleted = await Store.PutAsync("deleted", 1);
        var expired = await Store.PutAsync("{g}:expired", 1, Lifetime.Of(TimeSpan.FromMilliseconds(1)));
        var recreated = await Store.PutAsync("recreated", 1);
        await Store.Txn().Then(Op.Delete("deleted"), Op.Delete("recreated")).CommitAsync();
        await Store.PutAsync("recreated", 2);
        await Store.PutAsync("quiet", 2);
        await Eventually.BecomesTrueAsync(async () => await Store.GetAsync<int>("{g}:expired") is null, "the entry has expired");
        await Store.History.EnableAsync(new HistoryLimits { MaxAgeOfDeleted = TimeSpan.FromMinutes(1) });
        var recent = await Store.PutAsync("recent", 1);
        (await Store.GetAsOfAsync<int>("deleted", deleted.ModifyRevision)).ShouldBe(deleted);

        // The next write trims the history. The entry that it deletes is still too recent to be trimmed.
        await Tested.SkipRevisionsAsync(TimeUntilTrimmable);
        await Store.DeleteAsync("recent");

        foreach (var removed in (Entry<int>[])[deleted, expired])
        {
            var exception = await Should.ThrowAsync<HistoryCompactedException>(
                async () => await Store.GetAsOfAsync<int>(removed.Key, removed.ModifyRevision));
            (await Store.GetAsOfAsync<int>(removed.Key, exception.OldestRevision)).ShouldBeNull();
            await Should.ThrowAsync<HistoryCompactedException>(() => ListValuesAsync(KeyRange.Key(removed.Key), quiet.ModifyRevision));
        }

        foreach (var retained in (Entry<int>[])[quiet, recreated, recent])
            (await Store.GetAsOfAsync<int>(retained.Key, retained.ModifyRevision)).ShouldBe(retained);
        (await ListValuesAsync(KeyRange.Key("quiet"), quiet.ModifyRevision)).ShouldBe([2]);
        Should.Throw<ArgumentOutOfRangeException>(() => new HistoryLimits { MaxAgeOfDeleted = TimeSpan.FromSeconds(59) })
            .Message.ShouldContain("between 1 min and 3,650 days");
    }

    [Fact]
    public async Task Removing_the_history_of_a_deleted_entry_does_not_affect_readers_of_other_entries()
    {
        var revisionBeforeHistory = (await Store.PutAsync("other", 0)).ModifyRevision;
        await Store.History.EnableAsync(new HistoryLimits { MaxAgeOfDeleted = TimeSpan.FromMinutes(1) });

        // Reading from before the history was enabled fails, and reports the revision at which it starts.
        var startRevision = (await Should.ThrowAsync<HistoryCompactedException>(() => ListValuesAsync(KeyRange.All, revisionBeforeHistory))).OldestRevision;
        await Store.PutAsync("session", 1);
        await Store.PutAsync("settings", 1);
        await Store.DeleteAsync("session");

        await Tested.SkipRevisionsAsync(TimeUntilTrimmable);
        await Store.PutAsync("other", 1);

        (await ListValuesAsync(KeyRange.Key("settings"), startRevision)).ShouldBe([1]);
        await Should.ThrowAsync<HistoryCompactedException>(() => ListValuesAsync(KeyRange.Key("session"), startRevision));
    }

    [Fact]
    public async Task Watch_continues_past_partially_trimmed_transactions()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        var startRevision = (await Store.PutAsync("settings", 0)).ModifyRevision;
        for (var number = 0; number < 120; number++)
            await Store.ChangeAllAsync([EntryChange.Put("busy", number), EntryChange.Put($"order:{number}", 0)]);
        await Tested.SkipRevisionsAsync(TimeUntilTrimmable);

        // Each write trims a limited number of changes of "busy", while the other change of each transaction remains.
        for (var number = 0; number < 8; number++)
            await Store.PutAsync("busy", number);
        await Store.PutAsync("settings", 1);

        (await Store.WatchAsync<int>(KeyRange.Key("settings"), startRevision).FirstAsync().AsTask().WithTestTimeout()).Entry!.Value.ShouldBe(1);
    }

    private async Task<List<int?>> ListValuesAsync(KeyRange range, long after) =>
        await Store.ListChangesAsync<int>(range, after).Select(change => change.Entry?.Value).ToListAsync();
}
