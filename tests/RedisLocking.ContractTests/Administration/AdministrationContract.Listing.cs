using RedisLocking.ContractTests.Kinds;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Administration;

public abstract partial class AdministrationContract<TFixture>
{
    [Fact]
    public async Task Paged_listing_includes_all_held_locks()
    {
        var names = Enumerable.Range(0, 250).Select(number => $"document:{number}").ToList();
        foreach (var name in names)
            await Locks.Mutex(name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var reader = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var permit = await Locks.Semaphore("smtp", 7).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var found = new HashSet<string>(StringComparer.Ordinal);
        string? cursor = null;
        do
        {
            var page = await OtherAdministration.ListAsync("document:", cursor, size: 20).WithTestTimeout();
            found.UnionWith(page.Locks.Select(info => info.Name.Value));
            cursor = page.Next;
        }
        while (cursor is not null);

        found.ShouldBe(names, ignoreOrder: true);
        (await ListNamesAsync("document:24")).ShouldBe(["document:24", .. Enumerable.Range(240, 10).Select(number => $"document:{number}")], ignoreOrder: true);
        (await ListNamesAsync("")).Count.ShouldBe(names.Count + 2, "the reader and the permit are also listed");
        (await ListNamesAsync("Document:")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Listed_lock_includes_its_type_holders_and_permits()
    {
        await using var writer = await Locks.WriteLock("catalog", new LeaseOptions { Owner = "ada" }).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var permit = await Locks.Semaphore("smtp", 7).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var page = await OtherAdministration.ListAsync().WithTestTimeout();

        page.Next.ShouldBeNull();
        page.Locks.Count.ShouldBe(2);
        var catalog = page.Locks.Single(info => info.Name == "catalog");
        catalog.Type.ShouldBe(LockType.ReadWrite);
        catalog.HolderCount.ShouldBe(1);
        catalog.Permits.ShouldBeNull();
        var catalogHolder = catalog.Holders.ShouldHaveSingleItem();
        catalogHolder.Owner.ShouldBe("ada");
        catalogHolder.Mode.ShouldBe(LockMode.Write);
        catalogHolder.LeaseId.ShouldBe(writer.LeaseId);

        var smtp = page.Locks.Single(info => info.Name == "smtp");
        smtp.Type.ShouldBe(LockType.Semaphore);
        smtp.HolderCount.ShouldBe(1);
        smtp.Permits.ShouldBe(7);
    }

    [Theory]
    [OfferedKinds]
    public async Task ListWaitedForAsync_returns_only_locks_that_have_waiters(HeldAs kind)
    {
        await using var idle = await Locks.Mutex("document:41").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await using var lease = await Locks.Lock(kind, "document:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Administration.ListWaitedForAsync().WithTestTimeout()).Locks.ShouldBeEmpty();
        using var cancellation = new CancellationTokenSource();
        var waiting = OtherLocks.ConflictingLock(kind, "document:42").AcquireAsync(LongWait, cancellation.Token).AsTask();

        IReadOnlyList<LockInfo> found = [];
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var page = await Administration.ListWaitedForAsync().WithTestTimeout();
                found = page.Locks;
                return found.Count > 0;
            },
            "the lock is listed");

        var info = found.ShouldHaveSingleItem();
        info.Name.Value.ShouldBe("document:42");
        info.HolderCount.ShouldBe(1);
        info.Waiters.ShouldBe(1);
        (await Administration.ListWaitedForAsync("document:42").WithTestTimeout()).Locks.Count.ShouldBe(1);
        (await Administration.ListWaitedForAsync("order:").WithTestTimeout()).Locks.ShouldBeEmpty();
        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
    }

    [Fact]
    public async Task Listing_prefix_is_matched_literally()
    {
        const string specialName = "a*b[c]?\\";
        foreach (var name in new[] { specialName, specialName + "d", "aXb[c]?\\", "axbc?", "abcd", "a*bcX\\" })
            await Locks.Mutex(name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await ListNamesAsync(specialName)).ShouldBe([specialName, specialName + "d"], ignoreOrder: true);
        (await ListNamesAsync("a*")).ShouldBe([specialName, specialName + "d", "a*bcX\\"], ignoreOrder: true);
        (await ListNamesAsync("a?")).ShouldBeEmpty();
        (await ListNamesAsync("[a]")).ShouldBeEmpty();
        (await ListNamesAsync("*")).ShouldBeEmpty();
        (await ListNamesAsync("{")).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("no cursor")]
    [InlineData("abcd")]
    [InlineData("-1")]
    [InlineData("99999999999999999999999999")]
    public async Task Listing_rejects_an_invalid_cursor(string cursor) =>
        (await Should.ThrowAsync<ArgumentException>(async () => await Administration.ListAsync(cursor: cursor))).ParamName.ShouldBe("cursor");

    [Theory]
    [InlineData(int.MinValue)]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1_001)]
    public async Task Listing_rejects_a_page_size_outside_1_to_1000(int size) =>
        (await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Administration.ListAsync(size: size))).ParamName.ShouldBe("size");

    [Fact]
    public async Task Listing_finds_long_held_locks_while_other_locks_are_acquired_and_released()
    {
        var longHeldNames = Enumerable.Range(0, 60).Select(number => $"held:{number}").ToList();
        foreach (var name in longHeldNames)
            await Locks.Mutex(name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var found = new List<string>();
        string? cursor = null;
        for (var round = 0; round == 0 || cursor is not null; round++)
        {
            var page = await Administration.ListAsync(cursor: cursor, size: 10).WithTestTimeout();
            found.AddRange(page.Locks.Select(info => info.Name.Value));
            cursor = page.Next;

            // Change the set of held locks between two pages.
            await (await OtherLocks.Mutex($"released:{round}").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
            await OtherLocks.Mutex($"added:{round}").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        }

        longHeldNames.ShouldBeSubsetOf(found);
    }

    private async Task<List<string>> ListNamesAsync(string prefix)
    {
        var names = new HashSet<string>(StringComparer.Ordinal); // A store can return a lock twice.
        await foreach (var info in Administration.ListAllAsync(prefix))
            names.Add(info.Name.Value);
        return [.. names];
    }
}
