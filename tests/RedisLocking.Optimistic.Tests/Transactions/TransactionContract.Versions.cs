using RedisLocking.Optimistic.Tests.Values;

namespace RedisLocking.Optimistic.Tests.Transactions;

/// <summary>Tests values that have a version property.</summary>
public abstract partial class TransactionContract<TFixture>
{
    [Fact]
    public async Task Put_of_a_stale_value_conflicts_and_the_transaction_writes_nothing()
    {
        var stale = await CreateStaleAccountAsync("account");

        var conflict = await Should.ThrowAsync<VersionConflictException>(
            async () => await Store.Txn().Then(Op.Put("a", 1), Op.Put("account", stale), Op.Put("b", 2)).CommitAsync());

        var accountConflict = conflict.Conflicts.ShouldHaveSingleItem();
        accountConflict.Key.ShouldBe("account");
        accountConflict.Expected.ExactVersion.ShouldBe(stale.Version);
        accountConflict.Current!.Version.ShouldBe(stale.Version + 1);
        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(7777);
        (await Store.GetAllAsync<int>(["a", "b"])).ShouldBe([null, null]);
    }

    [Fact]
    public async Task Conflict_in_a_nested_transaction_rolls_back_previous_operations()
    {
        var stale = await CreateStaleAccountAsync("account");

        await Should.ThrowAsync<VersionConflictException>(async () => await Store.Txn()
            .Then(Op.Put("a", 1), Op.Txn([Compare.Exists("a")], [Op.Put("account", stale)]))
            .CommitAsync());

        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Conflict_lists_every_stale_value()
    {
        var first = await CreateStaleAccountAsync("one");
        var other = await CreateStaleAccountAsync("other");

        var conflict = await Should.ThrowAsync<VersionConflictException>(
            async () => await Store.Txn().Then(Op.Put("one", first), Op.Put("new", new Account()), Op.Put("other", other)).CommitAsync());

        conflict.Conflicts.Select(stale => stale.Key).ShouldBe(["one", "other"]);
    }

    [Fact]
    public async Task Stale_value_in_the_branch_that_is_not_executed_does_not_conflict()
    {
        var stale = await CreateStaleAccountAsync("account");

        (await Store.Txn().If(Compare.Exists("account")).Then(Op.Put("a", 1)).Else(Op.Put("account", stale)).CommitAsync()).Succeeded.ShouldBeTrue();
    }

    [Fact]
    public async Task Current_value_is_written_and_receives_the_new_version()
    {
        var account = new Account { Balance = 1 };
        await Store.Txn().Then(Op.Put("account", account)).CommitAsync();
        var firstVersion = account.Version;
        account.Balance = 2;
        await Store.Txn().Then(Op.Put("account", account)).CommitAsync();

        account.Version.ShouldBe(firstVersion + 1);
        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(2);

        // A new account has version 0, which requires that the entry doesn't exist.
        await Should.ThrowAsync<VersionConflictException>(async () => await Store.Txn().Then(Op.Put("account", new Account())).CommitAsync());
    }

    [Fact]
    public async Task Transaction_does_not_conflict_with_its_own_changes()
    {
        var account = new Account { Balance = 1 };
        await Store.PutAsync("account", account);

        await Store.Txn().Then(Op.Put("account", account), Op.Put("account", account)).CommitAsync();
        await Store.Txn().Then(Op.Delete("account"), Op.Put("account", new Account { Balance = 3 })).CommitAsync();

        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(3);
    }

    /// <summary>Returns a copy of an account that was read before another store changed its balance to 7777.</summary>
    private async Task<Account> CreateStaleAccountAsync(string key)
    {
        await Store.PutAsync(key, new Account { Balance = 10 });
        var stale = (await Store.GetAsync<Account>(key))!.Value;
        var current = (await OtherStore.GetAsync<Account>(key))!.Value;
        current.Balance = 7777;
        await OtherStore.PutAsync(key, current);
        return stale;
    }
}
