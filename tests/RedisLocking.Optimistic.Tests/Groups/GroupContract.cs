using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Groups;

/// <summary>Tests the version that is shared by a group of entries.</summary>
public abstract class GroupContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private VersionGroup Order => Store.Group("order:42");

    [Fact]
    public async Task Every_change_to_a_member_increases_the_group_version()
    {
        var versions = new List<long> { await Order.GetVersionAsync() };
        await Store.PutAsync(Order.Key("head"), "open");
        versions.Add(await Order.GetVersionAsync());
        await OtherStore.PutAsync("{order:42}:line:1", 3);
        versions.Add(await Order.GetVersionAsync());
        await OtherStore.Txn().Then(Op.Delete("{order:42}:line:1")).CommitAsync();
        versions.Add(await Order.GetVersionAsync());
        await Store.RunAsync(async tx => tx.Put(Order.Key("head"), await tx.GetAsync<string>(Order.Key("head")) + "!"));
        versions.Add(await Order.GetVersionAsync());

        versions[0].ShouldBe(0);
        versions.ShouldBe(versions.Distinct().Order());
    }

    [Fact]
    public async Task Group_version_is_unaffected_by_reads_and_changes_to_other_entries()
    {
        await Store.PutAsync(Order.Key("head"), 1);
        var version = await Order.GetVersionAsync();
        await Store.PutAsync("{order:43}:head", 1);
        await Store.PutAsync("order:42", 1);
        await Store.DeleteAsync(Order.Key("nothing"));
        await Store.GetAsync<int>(Order.Key("head"));

        (await Order.GetVersionAsync()).ShouldBe(version);
    }

    [Fact]
    public async Task Concurrent_changes_to_different_group_members_conflict()
    {
        await Order.ChangeAsync(0, [EntryChange.Put(Order.Key("head"), "open"), EntryChange.Put(Order.Key("line:1"), 3)]);
        var mine = await Order.ReadAsync(["head", "line:1", "line:2"]);
        mine.Member<int>("line:1")!.Value.ShouldBe(3);
        mine.Member<int>("line:2").ShouldBeNull();

        await OtherStore.PutAsync(Order.Key("line:1"), 4);

        var conflict = await Should.ThrowAsync<VersionConflictException>(
            async () => await Order.ChangeAsync(mine.Version, [EntryChange.Put(Order.Key("head"), "paid")]));
        conflict.Key.ShouldBe("order:42");
        conflict.Conflicts[0].IsGroup.ShouldBeTrue();
        conflict.Conflicts[0].ChangedMember.ShouldBe("{order:42}:line:1");
        conflict.Message.ShouldStartWith("Expected version ");
        conflict.Message.ShouldContain("for the group 'order:42', but found version");
        conflict.Message.ShouldContain("'{order:42}:line:1' was changed last");
        conflict.Current!.Version.ShouldBe(await Order.GetVersionAsync());
        (await Store.GetAsync<string>(Order.Key("head")))!.Value.ShouldBe("open");

        var again = await Order.ReadAsync(["head"]);
        var after = await Order.ChangeAsync(again.Version, [EntryChange.Put(Order.Key("head"), "paid")]);
        (await Order.GetVersionAsync()).ShouldBe(after);
    }

    [Fact]
    public async Task Empty_group_has_version_zero_and_a_recreated_group_has_a_higher_version()
    {
        var first = await Order.ChangeAsync(0, [EntryChange.Put(Order.Key("head"), 1), EntryChange.Put(Order.Key("line"), 1)]);
        await Store.DeleteAsync(Order.Key("head"));
        (await Order.GetVersionAsync()).ShouldBeGreaterThan(first);
        await Store.DeleteAsync(Order.Key("line"));
        (await Order.GetVersionAsync()).ShouldBe(0);

        (await Order.ChangeAsync(0, [EntryChange.Put(Order.Key("head"), 1)])).ShouldBeGreaterThan(first);
    }

    [Fact]
    public async Task Transaction_can_compare_a_group_version()
    {
        await Store.PutAsync(Order.Key("head"), 1);
        var version = await Order.GetVersionAsync();
        var groupVersion = Op.GroupVersion("order:42");

        var result = await Store.Txn().If(Compare.Group("order:42").Equal(version)).Then(Op.Put(Order.Key("head"), 2), groupVersion).CommitAsync();
        result.Of(groupVersion).ShouldBe(result.Revision);
        (await Store.Txn().If(Compare.Group("order:42").Equal(version)).Then(Op.Put(Order.Key("head"), 3)).CommitAsync()).Succeeded.ShouldBeFalse();
    }

    [Fact]
    public async Task Transaction_body_that_read_a_group_version_is_retried_when_any_member_changes()
    {
        await Store.PutAsync(Order.Key("head"), "open");
        var attempts = 0;

        var seen = await Store.RunAsync(async tx =>
        {
            var version = await tx.GetGroupVersionAsync("order:42");
            attempts++;
            if (attempts == 1)
                await OtherStore.PutAsync(Order.Key("line:1"), 3);
            tx.Put(Order.Key("total"), await tx.GetAsync<int>(Order.Key("line:1")));
            return version;
        });

        attempts.ShouldBe(2);
        (await Store.GetValueAsync<int>(Order.Key("total"))).ShouldBe(3);
        seen.ShouldBe((await Store.GetAsync<int>(Order.Key("line:1")))!.ModifyRevision);
    }

    [Fact]
    public async Task Group_rejects_nonmember_keys_and_invalid_arguments()
    {
        (await Should.ThrowAsync<ArgumentException>(async () => await Order.ChangeAsync(0, [EntryChange.Put("other", 1)])))
            .Message.ShouldContain("'other' is not a member of the group 'order:42'");
        Should.Throw<ArgumentException>(() => Store.Group("a}b")).Message.ShouldContain("must not contain braces");
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Order.ChangeAsync(-1, []));
    }
}
