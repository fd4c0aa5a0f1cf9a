using RedisLocking.Optimistic.Tests.Values;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Tests values that have a version property.</summary>
public abstract partial class StmContract<TFixture>
{
    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    [InlineData(StmIsolation.ReadCommitted)]
    public async Task Stale_value_from_outside_the_transaction_body_cannot_overwrite_a_newer_value(StmIsolation isolation)
    {
        await Store.PutAsync("account", new Account { Balance = 10 });
        var stale = (await Store.GetAsync<Account>("account"))!.Value;
        await ChangeThroughOtherStoreAsync(7777);
        stale.Balance = 1;

        var conflict = await Should.ThrowAsync<VersionConflictException>(() => Store.RunAsync(
            async tx =>
            {
                await tx.GetAsync<int>("a");
                tx.Put("a", 1);
                tx.Put("account", stale);
            },
            isolation));

        conflict.Key.ShouldBe("account");
        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(7777);
        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    [InlineData(StmIsolation.ReadCommitted)]
    public async Task Transaction_body_is_retried_when_another_caller_changes_a_versioned_value_that_it_read(StmIsolation isolation)
    {
        await Store.PutAsync("account", new Account { Balance = 10 });
        var attempts = 0;

        await Store.RunAsync(
            async tx =>
            {
                var account = (await tx.GetAsync<Account>("account"))!;
                attempts++;
                if (attempts == 1)
                    await ChangeThroughOtherStoreAsync(100);
                account.Balance++;
                tx.Put("account", account);
            },
            isolation);

        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(101);
    }

    [Fact]
    public async Task Value_written_by_a_transaction_body_receives_the_new_version()
    {
        var account = new Account { Balance = 1 };
        await PutAccountAsync();
        var firstVersion = account.Version;
        firstVersion.ShouldBePositive();
        account.Balance = 2;
        await PutAccountAsync();

        account.Version.ShouldBe(firstVersion + 1);
        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(2);

        Task PutAccountAsync() => Store.RunAsync(tx =>
        {
            tx.Put("account", account);
            return Task.CompletedTask;
        });
    }

    [Fact]
    public async Task Transaction_body_can_read_and_write_a_versioned_value_repeatedly()
    {
        await Store.PutAsync("account", new Account { Balance = 1 });
        await Store.PutAsync("other", new Account { Balance = 1 });

        await Store.RunAsync(async tx =>
        {
            foreach (var balance in (int[])[2, 3])
            {
                var account = (await tx.GetAsync<Account>("account"))!;
                account.Balance = balance;
                tx.Put("account", account);
            }

            tx.Delete("other");
            tx.Put("other", new Account { Balance = 4 });
        });

        (await Store.GetAsync<Account>("account"))!.Value.Balance.ShouldBe(3);
        (await Store.GetAsync<Account>("other"))!.Value.Balance.ShouldBe(4);
    }

    private async Task ChangeThroughOtherStoreAsync(int balance)
    {
        var account = (await OtherStore.GetAsync<Account>("account"))!.Value;
        account.Balance = balance;
        await OtherStore.PutAsync("account", account);
    }
}
