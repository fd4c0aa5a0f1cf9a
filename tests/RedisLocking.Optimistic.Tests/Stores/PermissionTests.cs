using RedisLocking.Optimistic.Tests.History;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Stores;

/// <summary>Tests the store with the permissions that docs/operations/redis.md lists, and with one permission removed.</summary>
[Tier.Redis]
public sealed class PermissionTests : IAsyncLifetime
{
    private RestrictedRedis _redis = null!;

    public async ValueTask InitializeAsync() => _redis = await RestrictedRedis.StartAsync();

    public ValueTask DisposeAsync() => _redis.DisposeAsync();

    [Fact]
    public async Task Store_operations_work_with_the_documented_permissions()
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.GetRequiredRules("versioned values"));
        await using var store = CreateStore();
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = _redis.Server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
        await using var lease = await locks.Mutex("account").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await RunBasicOperationsAsync(store);
        (await store.Txn().If(lease.IsHeld()).Then(Op.Put("guarded", 1)).CommitAsync()).Succeeded.ShouldBeTrue();

        (await _redis.GetDenialsAsync("locks:", "store:")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Listing_works_with_the_documented_permissions()
    {
        await _redis.AllowOnlyAsync(
            [.. DocumentedPermissions.GetRequiredRules("versioned values"), .. DocumentedPermissions.GetRowRules("listing versioned values")]);
        await using var store = CreateStore();
        await store.PutAsync("settings", 1);

        (await store.ListAsync<int>(KeyRange.All)).Entries.Single().Key.ShouldBe("settings");
        await store.DeleteAsync("settings");
        (await store.CountAsync(KeyRange.All)).ShouldBe(0);

        (await _redis.GetDenialsAsync("store:")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Lifetimes_work_with_the_documented_permissions_and_write_nothing_without_them()
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.GetRequiredRules("versioned values"));
        await using var store = CreateStore();
        (await Should.ThrowAsync<StoreUnavailableException>(async () => await store.PutAsync("settings", 1, Lifetime.Of(TimeSpan.FromMilliseconds(1)))))
            .Message.ShouldContain("lacks a permission");
        (await store.GetAsync<int>("settings")).ShouldBeNull();

        await _redis.AllowOnlyAsync(
            [.. DocumentedPermissions.GetRequiredRules("versioned values"), .. DocumentedPermissions.GetRowRules("lifetimes of versioned values")]);
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = _redis.Server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall });
        await using var lease = await locks.Mutex("account").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await store.PutAsync("settings", 1, Lifetime.Of(TimeSpan.FromMilliseconds(1)));
        await store.PutAsync("address", 1, Lifetime.Of(lease));
        await Eventually.BecomesTrueAsync(async () => await store.GetAsync<int>("settings") is null, "the entry has expired");

        (await _redis.GetDenialsAsync("locks:", "store:")).ShouldBeEmpty();
    }

    [Fact]
    public async Task History_works_with_the_documented_permissions()
    {
        await _redis.AllowOnlyAsync(
            [.. DocumentedPermissions.GetRequiredRules("versioned values"), .. DocumentedPermissions.GetRowRules("history of versioned values")]);
        await using var store = CreateStore();
        await store.History.EnableAsync(new HistoryLimits { MaxVersions = 2, MaxAge = TimeSpan.FromHours(1), MaxAgeOfDeleted = TimeSpan.FromMinutes(1) });

        // These writes make both MaxVersions and MaxAgeOfDeleted trim the history, so that their commands are also checked.
        var initial = await store.PutAsync("quiet", 0);
        for (var value = 1; value < 5; value++)
            await store.PutAsync("settings", value);
        await store.DeleteAsync("settings");
        await store.PutAsync("code", 0);
        await store.DeleteAsync("code");
        await _redis.Administrator.SkipRevisionsAsync(TimeSpan.FromMinutes(2));
        await store.PutAsync("settings", 5);
        await store.PutAsync("quiet", 1);

        (await store.WatchAsync<int>(KeyRange.Key("quiet"), initial.ModifyRevision).FirstAsync().AsTask().WithTestTimeout()).Entry!.Value.ShouldBe(1);
        (await store.GetAsOfAsync<int>("settings", DateTimeOffset.MaxValue.AddDays(-1))).ShouldNotBeNull();
        await store.History.CompactAsync(initial.ModifyRevision);
        await store.History.DisableAsync();

        (await _redis.GetDenialsAsync("store:")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Writer_without_history_permissions_leaves_no_partial_change()
    {
        await using var administrator = CreateStore();
        await administrator.History.EnableAsync(new HistoryLimits { MaxVersions = 1 });
        await administrator.PutAsync("settings", 0);
        var initial = (await administrator.PutAsync("settings", 1)).ModifyRevision;
        await _redis.AllowOnlyAsync(DocumentedPermissions.GetRequiredRules("versioned values"));
        await using var writer = CreateStore();

        var exception = await Should.ThrowAsync<StoreUnavailableException>(
            async () => await writer.ChangeAllAsync([EntryChange.Put("settings", 3), EntryChange.Put("new", 3)]));

        exception.Message.ShouldContain("lacks a permission");
        await _redis.AllowOnlyAsync(["~*", "&*", "+@all"]);
        (await administrator.ListChangesAsync<int>(KeyRange.All, initial).ToListAsync()).ShouldBeEmpty();
        (await administrator.GetAsync<int>("settings"))!.Value.ShouldBe(1);
    }

    [Theory]
    [InlineData("get")]
    [InlineData("hget")]
    [InlineData("hmget")]
    [InlineData("hset")]
    [InlineData("exists")]
    [InlineData("time")]
    public async Task Missing_permission_is_reported_as_a_permission_error(string missing)
    {
        await _redis.AllowOnlyAsync(DocumentedPermissions.GetRequiredRules("versioned values").Where(rule => rule != $"+{missing}"));
        await using var store = CreateStore();

        var exception = await Should.ThrowAsync<StoreUnavailableException>(() => RunBasicOperationsAsync(store));

        exception.Message.ShouldContain("lacks a permission");
    }

    private static async Task RunBasicOperationsAsync(RedisVersionedStore store)
    {
        var entry = await store.PutAsync("settings", 1, Expected.Absent);
        (await store.GetAsync<int>("settings"))!.Version.ShouldBe(entry.Version);
        await store.DeleteAsync("settings", entry.Version);
        await store.RunAsync(async tx => tx.Put("counter", await tx.GetAsync<int>("counter") + 1));
        (await store.Sequence("invoice").NextAsync()).First.ShouldBe(1);
    }

    private RedisVersionedStore CreateStore() =>
        new(new RedisStoreOptions { ConnectionString = _redis.Server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) });
}
