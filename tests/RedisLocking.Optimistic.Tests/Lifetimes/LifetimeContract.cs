using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Lifetimes;

/// <summary>Tests entries that expire after a duration.</summary>
public abstract class LifetimeContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private static readonly Lifetime ShortLifetime = Lifetime.Of(TimeSpan.FromMilliseconds(20));
    private static readonly Lifetime LongLifetime = Lifetime.Of(TimeSpan.FromHours(1));

    [Fact]
    public async Task Expired_entry_is_absent_for_all_operations()
    {
        var group = Store.Group("g");
        await Store.PutAsync("{g}:a", 0, LongLifetime);
        (await Store.CountAsync(KeyRange.All)).ShouldBe(1);
        var groupVersionBeforeExpiration = await group.GetVersionAsync();
        var expired = await OtherStore.PutAsync("{g}:a", 1, ShortLifetime);
        await WaitForExpirationAsync("{g}:a");

        (await Store.GetAllAsync<int>(["{g}:a", "b"])).ShouldBe([null, null]);
        (await Store.Txn().If(Compare.Absent("{g}:a"), Compare.Value("{g}:a").NotEqual(1)).Then(Op.Get<int>("b")).CommitAsync()).Succeeded.ShouldBeTrue();
        (await Store.ListAsync<int>(KeyRange.All)).Entries.ShouldBeEmpty();
        (await Store.CountAsync(KeyRange.Group("g"))).ShouldBe(0);
        groupVersionBeforeExpiration.ShouldBeGreaterThan(0);
        (await group.GetVersionAsync()).ShouldBe(0);
        (await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("{g}:a", 2, expired.Version))).Current.ShouldBeNull();
        (await Store.PutAsync("{g}:a", 2, Expected.Absent)).Version.ShouldBeGreaterThan(expired.Version);
    }

    [Fact]
    public async Task Expiration_is_recorded_in_the_history_and_reaches_watches_once_and_in_order()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var startRevision = (await Store.PutAsync("other", 0)).ModifyRevision;
        var watch = OtherStore.WatchAsync<int>(KeyRange.All, startRevision).Take(5).ToListAsync().AsTask();
        await Store.PutAsync("b", 1, LongLifetime);
        var first = await Store.PutAsync("a", 1, ShortLifetime);

        // Make no other call until the watch has observed the expiration.
        await OtherStore.WatchAsync<int>(KeyRange.Key("a"), first.ModifyRevision).FirstAsync().AsTask().WithTestTimeout();
        var again = await Store.PutAsync("a", 2, Expected.Absent, LongLifetime);
        await Store.DeleteAsync("b");

        var changes = await watch.WithTestTimeout();
        changes.Select(change => (change.Key, change.Entry?.Value)).ShouldBe([("b", 1), ("a", 1), ("a", null), ("a", 2), ("b", null)]);
        changes.Select(change => change.Revision).ShouldBe(changes.Select(change => change.Revision).Distinct().Order());
        (await Store.ListChangesAsync<int>(KeyRange.All, startRevision).ToListAsync()).ShouldBe(changes);
        (await Store.GetAsOfAsync<int>("a", changes[2].Revision - 1)).ShouldBe(first);
        (await Store.GetAsOfAsync<int>("a", changes[2].Revision)).ShouldBeNull();
        (await Store.GetAsOfAsync<int>("a", again.ModifyRevision)).ShouldBe(again);
    }

    [Fact]
    [Tier.System]
    public async Task Next_call_detects_an_entry_that_expired_while_the_store_was_idle()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var entry = await Store.PutAsync("a", 1, ShortLifetime);
        await WaitPastShortLifetimeAsync();

        var expiration = await OtherStore.ListChangesAsync<int>(KeyRange.All, entry.ModifyRevision).SingleAsync();

        expiration.Entry.ShouldBeNull();
        var lifetimeInMicroseconds = expiration.Revision - entry.ModifyRevision;
        lifetimeInMicroseconds.ShouldBeGreaterThanOrEqualTo(20_000);
        (await Store.GetAsOfAsync<int>("a", expiration.Revision - 1)).ShouldBe(entry);
    }

    [Fact]
    [Tier.System]
    public async Task Point_in_time_read_omits_an_entry_from_its_expiration_time_even_if_it_was_removed_later()
    {
        await Store.History.EnableAsync(new HistoryLimits());
        var longLived = await Store.PutAsync("b", 1, LongLifetime);
        var entry = await Store.PutAsync("expired", 1, ShortLifetime);
        var writeTime = DateTimeOffset.UnixEpoch.AddTicks(entry.ModifyRevision * TimeSpan.TicksPerMicrosecond);
        await WaitPastShortLifetimeAsync();

        (await OtherStore.GetAsOfAsync<int>("expired", writeTime.AddMilliseconds(20))).ShouldBeNull();
        await Store.PutAsync("expired", 2);
        (await OtherStore.GetAllAsOfAsync<int>(["expired", "b"], writeTime.AddMilliseconds(20))).ShouldBe([null, longLived]);
        (await OtherStore.GetAsOfAsync<int>("expired", writeTime.AddMilliseconds(19))).ShouldBe(entry);
        (await OtherStore.GetAsOfAsync<int>("b", writeTime.AddHours(1))).ShouldBeNull();
    }

    [Fact]
    public async Task Later_put_replaces_the_lifetime_of_an_entry()
    {
        await Store.ChangeAllAsync([EntryChange.Put("a", 0), EntryChange.Put("b", 0)]);
        await Store.Txn().Then(Op.Put("a", 1, ShortLifetime), Op.Put("b", 1, ShortLifetime), Op.Put("c", 1, ShortLifetime), Op.Put("d", 1, ShortLifetime))
            .CommitAsync();
        await Store.Txn().Then(Op.Put("a", 2), Op.Put("b", 2, LongLifetime)).CommitAsync();
        await OtherStore.RunAsync(async tx => tx.Put("c", await tx.GetAsync<int>("a"), LongLifetime));

        // Only "d" still has the short lifetime, so its expiration shows that this lifetime has elapsed.
        await WaitForExpirationAsync("d");

        (await Store.GetAllAsync<int>(["a", "b", "c"])).Select(entry => entry?.Value).ShouldBe([2, 2, 2]);
    }

    [Fact]
    public async Task Out_of_range_lifetimes_are_rejected()
    {
        Should.Throw<ArgumentOutOfRangeException>(() => Lifetime.Of(TimeSpan.Zero)).Message.ShouldContain("between 1 ms and 3,650 days");
        Should.Throw<ArgumentOutOfRangeException>(() => Lifetime.Of(TimeSpan.MaxValue));
        await Should.ThrowAsync<ArgumentNullException>(async () => await Store.PutAsync("a", 1, (Lifetime)null!));
    }

    // Waits for three times the short lifetime without calling the store, because a call would remove the expired entries.
    private static Task WaitPastShortLifetimeAsync() => Task.Delay(60);

    private Task WaitForExpirationAsync(string key) =>
        Eventually.BecomesTrueAsync(async () => await OtherStore.GetAsync<int>(key) is null, $"'{key}' has expired");
}
