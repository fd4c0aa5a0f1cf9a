using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Tests reading previous versions of entries and the changes between them.</summary>
public abstract class StoreHistoryContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private static readonly string[] Keys = ["a", "b", "{g}:a", "{g}:b"];

    [Fact]
    public async Task Entry_can_be_read_as_of_a_revision_or_a_time()
    {
        var first = await Store.PutAsync("a", 1);
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("other", 0)).ModifyRevision;
        var second = await OtherStore.PutAsync("a", 2);
        await OtherStore.DeleteAsync("a");
        var third = await Store.PutAsync("a", 3);

        (await Store.GetAsOfAsync<int>("a", startRevision)).ShouldBe(first);
        (await Store.GetAsOfAsync<int>("a", second.ModifyRevision)).ShouldBe(second);
        (await Store.GetAsOfAsync<int>("a", third.ModifyRevision - 1)).ShouldBeNull();
        (await Store.GetAsOfAsync<int>("a", third.ModifyRevision)).ShouldBe(third);
        (await Store.GetAsOfAsync<int>("a", ToTime(second.ModifyRevision))).ShouldBe(second);
        (await Store.GetAsOfAsync<int>("a", DateTimeOffset.UtcNow.AddDays(1))).ShouldBe(third);
    }

    [Fact]
    public async Task Reading_any_revision_matches_a_replay_of_the_changes()
    {
        await Store.ChangeAllAsync([.. Keys.Select(key => EntryChange.Put(key, -1))]);
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", -2)).ModifyRevision;
        var initialState = Keys.ToDictionary(key => key, key => (int?)(key == "a" ? -2 : -1));

        // Make random changes, and record the expected values at each revision.
        var state = new Dictionary<string, int?>(initialState);
        var snapshots = new List<(long Revision, int?[] Values)> { (startRevision, GetValues(state)) };
        var random = new Random(33);
        for (var round = 0; round < 60; round++)
        {
            var putKey = Keys[random.Next(Keys.Length)];
            var deletedKey = Keys[random.Next(Keys.Length)];
            var store = round % 2 == 0 ? Store : OtherStore;
            var result = await store.Txn().Then(Op.Delete(deletedKey), Op.Put(putKey, round)).CommitAsync();
            state[deletedKey] = null;
            state[putKey] = round;
            snapshots.Add((result.Revision, GetValues(state)));
        }

        // Replay the listed changes. After the last change of each revision, the values must match the snapshot of that revision.
        var replayed = new Dictionary<string, int?>(initialState);
        var replayedRevision = startRevision;
        await foreach (var change in Store.ListChangesAsync<int>(KeyRange.All, startRevision))
        {
            change.Revision.ShouldBeGreaterThanOrEqualTo(replayedRevision);
            if (change.Revision > replayedRevision)
            {
                var replayedValues = GetValues(replayed);
                snapshots.ShouldContain(snapshot => snapshot.Revision == replayedRevision && Enumerable.SequenceEqual(snapshot.Values, replayedValues));
            }

            replayedRevision = change.Revision;
            replayed[change.Key] = change.Entry?.Value;
        }

        replayedRevision.ShouldBe(snapshots[^1].Revision);
        replayed.ShouldBe(state);
        foreach (var (revision, values) in snapshots)
            (await Store.GetAllAsOfAsync<int>(Keys, revision)).Select(entry => entry?.Value).ShouldBe(values);

        static int?[] GetValues(Dictionary<string, int?> valuesByKey) => [.. Keys.Select(key => valuesByKey[key])];
    }

    [Fact]
    public async Task Changes_between_two_revisions_are_listed_once_across_pages()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("before", 0)).ModifyRevision;
        await Store.ChangeAllAsync([.. Keys.Select(key => EntryChange.Put(key, 1))]);
        await Store.DeleteAsync("a");
        var lastRevision = (await Store.PutAsync("b", 2)).ModifyRevision;
        await Store.PutAsync("after", 0);

        var position = ChangePosition.EndOf(startRevision);
        var paged = new List<StoredChange>();
        ChangePage page;
        do
        {
            page = await Store.History.ReadChangesAsync(position, lastRevision, limit: 1);
            paged.AddRange(page.Changes);
            position = page.Changes[^1].Position;
        }
        while (page.HasMore);

        // The first transaction changed all four keys. It's followed by the deletion of "a" and the put of "b".
        paged.Take(4).Select(change => change.Key).ShouldBe(Keys, ignoreOrder: true);
        paged.Skip(4).Select(change => (change.Key, change.Entry is null)).ShouldBe([("a", true), ("b", false)]);
        paged.Take(4).Select(change => change.Position.Revision).Distinct().Count().ShouldBe(1);
        (await Store.ListChangesAsync<int>(KeyRange.Group("g"), startRevision, lastRevision).Select(change => change.Key).ToListAsync())
            .ShouldBe(["{g}:a", "{g}:b"], ignoreOrder: true);
    }

    [Fact]
    public async Task Reading_a_compacted_revision_throws_with_the_oldest_available_revision()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var old = await Store.PutAsync("a", 1);
        var kept = await Store.PutAsync("a", 2);
        await Store.PutAsync("a", 3);

        await OtherStore.History.CompactAsync(kept.ModifyRevision);

        (await Store.GetAsOfAsync<int>("a", kept.ModifyRevision)).ShouldBe(kept);
        (await Should.ThrowAsync<HistoryCompactedException>(async () => await Store.GetAsOfAsync<int>("a", old.ModifyRevision)))
            .OldestRevision.ShouldBe(kept.ModifyRevision);
        (await Should.ThrowAsync<HistoryCompactedException>(async () => await Store.ListChangesAsync<int>(KeyRange.All, old.ModifyRevision).ToListAsync()))
            .OldestRevision.ShouldBe(kept.ModifyRevision);
        (await Store.ListChangesAsync<int>(KeyRange.All, kept.ModifyRevision).SingleAsync()).Entry!.Value.ShouldBe(3);
    }

    [Fact]
    public async Task Recent_changes_are_retained_for_watches_despite_MaxVersions()
    {
        await Store.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        var startRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        for (var number = 1; number <= 5; number++)
            await OtherStore.PutAsync("a", number);

        (await Store.ListChangesAsync<int>(KeyRange.All, startRevision).Select(change => change.Entry!.Value).ToListAsync()).ShouldBe([1, 2, 3, 4, 5]);
    }

    [Fact]
    public async Task Compaction_does_not_affect_a_reader_that_is_up_to_date()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", 0)).ModifyRevision;
        // The first listing builds an index, which consumes a revision.
        await Store.CountAsync(KeyRange.All);

        await Store.History.CompactAsync(StoreLimits.MaxNumber);

        (await Store.ListChangesAsync<int>(KeyRange.All, startRevision).ToListAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Past_reads_fail_when_history_is_disabled()
    {
        var entry = await Store.PutAsync("a", 1);
        await AssertHistoryDisabledAsync();

        await Store.History.EnableAsync(new HistoryLimits());
        await Should.ThrowAsync<HistoryCompactedException>(async () => await Store.GetAsOfAsync<int>("a", entry.ModifyRevision - 1));
        await Store.PutAsync("a", 2);
        await OtherStore.History.DisableAsync();
        await AssertHistoryDisabledAsync();
        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(2);

        async Task AssertHistoryDisabledAsync()
        {
            (await Should.ThrowAsync<InvalidOperationException>(async () => await Store.GetAsOfAsync<int>("a", entry.ModifyRevision)))
                .Message.ShouldContain("History is not enabled");
            await Should.ThrowAsync<InvalidOperationException>(async () => await Store.ListChangesAsync<int>(KeyRange.All, 0).ToListAsync());
            await Should.ThrowAsync<InvalidOperationException>(async () => await Store.History.CompactAsync(1));
        }
    }

    [Fact]
    public async Task Entry_created_and_deleted_in_one_transaction_records_no_change()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("a", 1)).ModifyRevision;

        await Store.Txn().Then(Op.Put("b", 1), Op.Delete("b")).CommitAsync();

        (await Store.ListChangesAsync<int>(KeyRange.All, startRevision).ToListAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Listing_and_history_are_independent()
    {
        await Store.PutAsync("a", 1);

        // The first listing builds the index, which must remain correct while the history is enabled and disabled.
        await Store.CountAsync(KeyRange.All);
        await Store.History.EnableAsync(new HistoryLimits());
        await Store.PutAsync("b", 1);
        await Store.DeleteAsync("a");

        (await Store.ListAsync<int>(KeyRange.All)).Entries.Single().Key.ShouldBe("b");
        await Store.History.DisableAsync();
        await Store.PutAsync("c", 1);
        (await Store.CountAsync(KeyRange.All)).ShouldBe(2);
    }

    [Fact]
    public async Task Out_of_range_history_limits_and_revisions_are_rejected()
    {
        Should.Throw<ArgumentOutOfRangeException>(() => new HistoryLimits { MaxVersions = 0 }).Message.ShouldContain("between 1 and 1,000,000");
        Should.Throw<ArgumentOutOfRangeException>(() => new HistoryLimits { MaxAge = TimeSpan.Zero }).Message.ShouldContain("between 1 s and 3,650 days");
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.GetAsOfAsync<int>("a", -1));
        await Should.ThrowAsync<ArgumentException>(async () => await Store.GetAsOfAsync<int>("", 1));
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.History.CompactAsync(-1));
        (await Should.ThrowAsync<ArgumentException>(async () => await Store.History.ReadAsync([], 1))).Message.ShouldContain("1 to 1,000 keys");
    }

    // A revision is a Unix time in microseconds.
    private static DateTimeOffset ToTime(long revision) => DateTimeOffset.UnixEpoch.AddTicks(revision * TimeSpan.TicksPerMicrosecond);
}
