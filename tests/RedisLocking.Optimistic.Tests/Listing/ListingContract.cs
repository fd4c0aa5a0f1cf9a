using System.Globalization;
using System.Text;
using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Listing;

/// <summary>Tests listing entries by prefix or by group.</summary>
public abstract class ListingContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    [Fact]
    public async Task Entries_with_a_prefix_are_listed_with_their_versions_in_key_order()
    {
        await Store.PutAsync("order:2", 2);
        var first = await Store.PutAsync("order:1", 1);
        await Store.PutAsync("orders", 0);
        await Store.PutAsync("invoice:1", 0);

        var page = await OtherStore.ListAsync<int>(KeyRange.Prefix("order:"));

        page.Entries.Select(entry => entry.Value).ShouldBe([1, 2]);
        page.Entries[0].ShouldBe(first);
        page.Count.ShouldBe(2);
        page.Next.ShouldBeNull();
        (await Store.CountAsync(KeyRange.All)).ShouldBe(4);
    }

    [Fact]
    public async Task Paging_returns_each_entry_once()
    {
        await Store.ChangeAllAsync([.. Enumerable.Range(0, 250).Select(number => EntryChange.Put(GetKey(number), number))]);

        var page = await Store.ListAsync<int>(KeyRange.Prefix("n"), limit: 100);
        var next = await Store.ListAsync<int>(KeyRange.Prefix("n"), page.Next, limit: 150);

        page.Entries.Select(entry => entry.Value).ShouldBe(Enumerable.Range(0, 100));
        page.Count.ShouldBe(250);
        next.Entries.Select(entry => entry.Value).ShouldBe(Enumerable.Range(100, 150));
        next.Next.ShouldBeNull();
        (await Store.ListAllAsync<int>(KeyRange.Prefix("n")).Select(entry => entry.Value).ToListAsync()).ShouldBe(Enumerable.Range(0, 250));
    }

    [Fact]
    public async Task Listing_reflects_entries_created_and_deleted_since_the_previous_listing()
    {
        await Store.PutAsync("a", 1);
        (await Store.CountAsync(KeyRange.All)).ShouldBe(1);

        await OtherStore.PutAsync("b", 1);
        await Store.PutAsync("b", 2);
        await Store.Txn().Then(Op.Delete("a"), Op.Put("c", 1), Op.Put("d", 1), Op.Delete("d")).CommitAsync();
        await Store.Txn().Then(Op.Delete("c"), Op.Put("c", 2)).CommitAsync();

        (await OtherStore.ListAsync<int>(KeyRange.All)).Entries.Select(entry => (entry.Key, entry.Value)).ShouldBe([("b", 2), ("c", 2)]);
    }

    [Fact]
    public async Task Group_listing_includes_members_with_the_hash_tag_at_any_position()
    {
        string[] members = ["a{order:42}", "{order:42}", "{order:42}:line:1", "{order:42}{other}"];
        foreach (var key in members)
            await Store.PutAsync(key, key);
        await Store.PutAsync("{order:420}", "");
        await Store.PutAsync("order:42", "");

        var page = await Store.ListAsync<string>(KeyRange.Group("order:42"), limit: 3);

        page.Count.ShouldBe(4);
        page.Entries.Select(entry => entry.Value).ShouldBe(members[..3]);
        (await Store.ListAsync<string>(KeyRange.Group("order:42"), page.Next)).Entries.Single().Key.ShouldBe("{order:42}{other}");
    }

    [Fact]
    public async Task Keys_with_special_characters_are_listed_unchanged_in_byte_order()
    {
        string[] keys = ["%25", "a%7Bb", "a{b", "a}b", "{}", "{}{g}", "}{", "\0", "*", "[a]", "\\", "é", "\uFFFD", "😀", "a\n"];
        await Store.ChangeAllAsync([.. keys.Select(key => EntryChange.Put(key, key))]);

        (await Store.ListAsync<string>(KeyRange.All)).Entries.Select(entry => entry.Value)
            .ShouldBe(keys.OrderBy(key => Convert.ToHexString(Encoding.UTF8.GetBytes(key)), StringComparer.Ordinal));
        foreach (var key in keys)
            (await Store.ListAsync<string>(KeyRange.Prefix(key))).Entries.ShouldContain(entry => entry.Key == key && entry.Value == key);
    }

    [Fact]
    public async Task Empty_range_has_no_entries()
    {
        var page = await Store.ListAsync<int>(KeyRange.Prefix("none"));

        page.Entries.Count.ShouldBe(0);
        page.Count.ShouldBe(0);
        page.Next.ShouldBeNull();
        (await Store.CountAsync(KeyRange.Group("none"))).ShouldBe(0);
    }

    [Fact]
    public async Task Invalid_listing_arguments_are_rejected()
    {
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.ListAsync<int>(KeyRange.All, limit: 0));
        await Should.ThrowAsync<ArgumentOutOfRangeException>(async () => await Store.ListAsync<int>(KeyRange.All, limit: 1001));
        (await Should.ThrowAsync<ArgumentException>(async () => await Store.ListAsync<int>(KeyRange.Prefix("a"), after: "b")))
            .Message.ShouldContain("'b' does not belong to the keys that begin with 'a'");
        Should.Throw<ArgumentException>(() => KeyRange.Prefix(""));
        Should.Throw<ArgumentException>(() => KeyRange.Group("a}"));
    }

    private static string GetKey(int number) => "n" + number.ToString("000", CultureInfo.InvariantCulture);
}
