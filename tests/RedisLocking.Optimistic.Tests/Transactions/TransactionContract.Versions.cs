using RedisLocking.Optimistic.Tests.Values;

namespace RedisLocking.Optimistic.Tests.Transactions;

/// <summary>Tests values that have a version property.</summary>
public abstract partial class TransactionContract<TFixture>
{
    [Fact]
    public async Task A_put_of_a_stale_value_is_a_conflict_and_nothing_of_its_transaction_is_written()
    {
        var stale = await StaleAccountAsync("account");

        var conflict = await Should.ThrowAsync<VersionConflictException>(
            async () => await Store.Txn().Then(Op.Put("a", 1), Op.Put("account", stale), Op.Put("b", 2)).CommitAsync());

        var one = conflict.Conflicts.ShouldHaveSingleItem();
        one.Key.ShouldBe("account");
        one.Expected.ExactVersion.ShouldBe(stale.Version);
        one.Current!.Version.ShouldBe(stale.Version + 1);
        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(7777);
        (await Store.GetAllAsync<int>(["a", "b"])).ShouldBe([null, null]);
    }

    [Fact]
    public async Task A_conflict_in_a_nested_transaction_takes_back_what_was_done_before_it()
    {
        var stale = await StaleAccountAsync("account");

        await Should.ThrowAsync<VersionConflictException>(async () => await Store.Txn()
            .Then(Op.Put("a", 1), Op.Txn([Compare.Exists("a")], [Op.Put("account", stale)]))
            .CommitAsync());

        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Every_stale_value_is_named()
    {
        var one = await StaleAccountAsync("one");
        var other = await StaleAccountAsync("other");

        var conflict = await Should.ThrowAsync<VersionConflictException>(
            async () => await Store.Txn().Then(Op.Put("one", one), Op.Put("new", new Account()), Op.Put("other", other)).CommitAsync());

        conflict.Conflicts.Select(stale => stale.Key).ShouldBe(["one", "other"]);
    }

    [Fact]
    public async Task A_stale_value_of_the_other_part_is_no_conflict()
    {
        var stale = await StaleAccountAsync("account");

        (await Store.Txn().If(Compare.Exists("account")).Then(Op.Put("a", 1)).Else(Op.Put("account", stale)).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task A_value_that_is_up_to_date_is_written_and_carries_the_new_version()
    {
        var account = new Account { Balance = 1 };
        await Store.Txn().Then(Op.Put("account", account)).CommitAsync();
        var first = account.Version;
        account.Balance = 2;
        await Store.Txn().Then(Op.Put("account", account)).CommitAsync();

        account.Version.ShouldBe(first + 1);
        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(2);
        await Should.ThrowAsync<VersionConflictException>(async () => await Store.Txn().Then(Op.Put("account", new Account())).CommitAsync());
    }

    [Fact]
    public async Task What_the_transaction_itself_has_changed_is_no_conflict()
    {
        var account = new Account { Balance = 1 };
        await Store.PutAsync("account", account);

        await Store.Txn().Then(Op.Put("account", account), Op.Put("account", account)).CommitAsync();
        await Store.Txn().Then(Op.Delete("account"), Op.Put("account", new Account { Balance = 3 })).CommitAsync();

        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(3);
    }

    private async Task<Account> StaleAccountAsync(string key)
    {
        await Store.PutAsync(key, new Account { Balance = 10 });
        var read = (await Store.GetAsync<Account>(key))!.Value;
        var others = (await OtherStore.GetAsync<Account>(key))!.Value;
        others.Balance = 7777;
        await OtherStore.PutAsync(key, others);
        return read;
    }
}
