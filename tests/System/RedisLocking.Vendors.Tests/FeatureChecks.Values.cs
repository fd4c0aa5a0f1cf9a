using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.Vendors.Tests;

// A cluster requires one hash slot for some calls. These checks always use one slot for such calls, so they run on all profiles.
public abstract partial class FeatureChecks
{
    [Fact]
    public async Task Value_is_written_only_if_its_version_matches()
    {
        var store = OpenStoreFor("orders");
        var other = OpenStoreFor("orders");

        await Task.WhenAll(Enumerable.Range(0, 20).Select(async number =>
        {
            var first = await store.PutAsync($"order:{number}", 1);
            (await other.PutAsync(first.Key, 2, first.Version)).Version.ShouldBeGreaterThan(first.Version);
            await Should.ThrowAsync<VersionConflictException>(() => store.PutAsync(first.Key, 3, first.Version).AsTask());

            await store.DeleteAsync(first.Key);

            // A recreated entry doesn't reuse the versions from before its deletion.
            (await other.PutAsync(first.Key, 4)).Version.ShouldBeGreaterThan(first.Version + 1);
        }));
    }

    [Fact]
    public async Task Transaction_changes_multiple_values_while_a_lock_is_held()
    {
        var store = OpenStoreFor("bank");
        var lease = await OpenLocks().Mutex("bank").AcquireAsync(TimeSpan.Zero);
        await store.PutAsync("{bank}:ann", 30);

        await store.RunAsync(async transaction =>
        {
            transaction.RequireHeld(lease);
            transaction.Put("{bank}:ann", await transaction.GetAsync<int>("{bank}:ann") - 10);
            transaction.Put("{bank}:bob", 10);
        });

        (await store.GetAllAsync<int>(["{bank}:ann", "{bank}:bob"])).Select(entry => entry?.Value).ShouldBe([20, 10]);
    }

    [Fact]
    public async Task Listing_finds_all_values()
    {
        var store = OpenStoreFor("shop");
        string[] keys = [.. Enumerable.Range(10, 60).Select(number => $"{{shop}}:{number}")];
        await Task.WhenAll(keys.Append("{other}:1").Select(key => store.PutAsync(key, 1).AsTask()));

        (await OpenStoreFor("shop").ListAllAsync<int>(KeyRange.Group("shop")).Select(entry => entry.Key).ToArrayAsync()).ShouldBe(keys);

        await store.DeleteAsync(keys[0]);
        (await store.CountAsync(KeyRange.Group("shop"))).ShouldBe(keys.Length - 1);
    }

    [Fact]
    public async Task Value_expires_with_its_TTL_or_lease_or_session()
    {
        var store = OpenStoreFor("node");
        var locks = OpenLocks();
        var lease = await locks.Mutex("node").AcquireAsync(TimeSpan.Zero);
        var session = await locks.OpenSessionAsync();
        await store.PutAsync("{node}:long", 1, Lifetime.Of(LongDuration));
        await store.PutAsync("{node}:lease", 1, Lifetime.Of(lease));
        if (profile == VendorProfile.EqualTags)
        {
            (await Should.ThrowAsync<StoreUnavailableException>(() => store.PutAsync("{node}:session", 1, Lifetime.Of(session)).AsTask()))
                .Message.ShouldContain("CROSSSLOT");

            // This profile can't tie a value to a session. Use the lease instead, so that the remaining checks apply to all profiles.
            await store.PutAsync("{node}:session", 1, Lifetime.Of(lease));
        }
        else
        {
            await store.PutAsync("{node}:session", 1, Lifetime.Of(session));
        }

        await store.PutAsync("{node}:short", 1, Lifetime.Of(TimeSpan.FromMilliseconds(200)));

        await Eventually.BecomesTrueAsync(async () => await store.GetAsync<int>("{node}:short") is null, "the short lifetime has expired");
        (await store.GetAllAsync<int>(["{node}:long", "{node}:lease", "{node}:session"])).ShouldAllBe(entry => entry != null);

        await lease.ReleaseAsync();
        await session.CloseAsync();
        (await store.GetAllAsync<int>(["{node}:long", "{node}:lease", "{node}:session"])).Select(entry => entry?.Value).ShouldBe([1, null, null]);
    }

    [Fact]
    public async Task History_returns_previous_values_and_a_watch_receives_new_values()
    {
        var store = OpenStore(partition: "settings");
        var other = OpenStore(partition: "settings");
        await store.History.EnableAsync(new HistoryLimits { MaxAge = LongDuration });
        var first = await store.PutAsync("limit", 1);
        await store.PutAsync("limit", 2);

        (await other.GetAsOfAsync<int>("limit", first.ModifyRevision)).ShouldNotBeNull().Value.ShouldBe(1);

        await using var changes = other.WatchAsync<int>(KeyRange.All, first.ModifyRevision).GetAsyncEnumerator();
        (await NextAsync(changes)).Entry.ShouldNotBeNull().Value.ShouldBe(2);
        var deletion = NextAsync(changes);
        await store.DeleteAsync("limit");
        (await deletion).Entry.ShouldBeNull();
    }

    [Fact]
    public async Task Sequence_issues_each_number_once()
    {
        var invoices = OpenStore().Sequence("invoice");
        var others = OpenStore().Sequence("invoice");
        await invoices.SetRangeAsync(SequenceOptions.Range(100, 999));

        (await invoices.NextAsync(10)).First.ShouldBe(100);
        (await others.NextAsync()).First.ShouldBe(110);
    }
}
