using System.Text;

namespace RedisLocking.Optimistic.Tests.Values;

public abstract partial class VersionedValueContract<TFixture>
{
    [Fact]
    public async Task Version_property_is_updated_and_checked_on_put()
    {
        var account = new Account { Balance = 10 };
        await Store.PutAsync("account", account);
        account.Version.ShouldBePositive();

        var read = (await OtherStore.GetAsync<Account>("account"))!.Value;
        read.Version.ShouldBe(account.Version);
        read.Balance = 20;
        await OtherStore.PutAsync("account", read);
        read.Version.ShouldBe(account.Version + 1);

        account.Balance = 30;
        await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("account", account));
        account.Version.ShouldBe(read.Version - 1);
    }

    [Fact]
    public async Task New_object_is_written_only_if_the_entry_does_not_exist()
    {
        await Store.PutAsync("account", new Account());
        await Should.ThrowAsync<VersionConflictException>(async () => await Store.PutAsync("account", new Account()));
    }

    [Fact]
    public async Task Put_returns_a_record_with_the_incremented_version()
    {
        var first = (await Store.PutAsync("page", new Page("one", 0))).Value;
        var second = (await Store.PutAsync("page", first with { Text = "two" })).Value;

        second.ShouldBe(new Page("two", first.Version + 1));
        (await Store.GetAsync<Page>("page"))!.Value.ShouldBe(second);
    }

    [Fact]
    public async Task Version_property_is_not_stored_in_the_JSON()
    {
        await Store.PutAsync("page", new Page("one", 0));
        var reply = await Store.ExecuteAsync(new TransactionRequest([], [Operation.Get("page")], []));

        Encoding.UTF8.GetString(reply.Replies[0].Entry!.Value.Span).ShouldBe("""{"text":"one"}""");
    }

    [Fact]
    public async Task Batch_updates_the_version_properties_of_its_objects()
    {
        var firstAccount = new Account { Balance = 1 };
        var secondAccount = new Account { Balance = 2 };
        var versions = await Store.ChangeAllAsync([EntryChange.Put("one", firstAccount), EntryChange.Put("other", secondAccount)]);

        versions.ShouldBe([firstAccount.Version, secondAccount.Version]);
        await Should.ThrowAsync<VersionConflictException>(
            async () => await Store.ChangeAllAsync([EntryChange.Put("one", firstAccount), EntryChange.Put("other", new Account())]));
    }

    [Fact]
    public async Task Invalid_version_property_is_reported()
    {
        (await Should.ThrowAsync<InvalidOperationException>(async () => await Store.PutAsync("a", new TwoVersions())))
            .Message.ShouldContain("TwoVersions has 2");
        (await Should.ThrowAsync<InvalidOperationException>(async () => await Store.PutAsync("a", new TextVersion())))
            .Message.ShouldContain("TextVersion.Version is of type String");
    }
}
