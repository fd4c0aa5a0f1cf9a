namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Tests transaction bodies that read many keys.</summary>
public abstract partial class StmContract<TFixture>
{
    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    [InlineData(StmIsolation.ReadCommitted)]
    public async Task GetManyAsync_returns_values_in_key_order_with_one_request(StmIsolation isolation)
    {
        var keys = await CreateAccountsAsync(300, balance: index => index);
        var observed = new ObservedStore(Store);

        var values = await observed.RunAsync(tx => tx.GetManyAsync<int?>([.. keys, "missing", keys[7]]).AsTask(), isolation);

        values.ShouldBe([.. Enumerable.Range(0, 300).Cast<int?>(), null, 7]);
        observed.Requests.ShouldBe(1);
    }

    [Fact]
    public async Task GetManyAsync_returns_the_pending_writes_of_the_attempt()
    {
        var keys = await CreateAccountsAsync(3, balance: _ => 1);

        await Store.RunAsync(async tx =>
        {
            tx.Put(keys[0], 5);
            tx.Delete(keys[1]);
            (await tx.GetManyAsync<int>(keys)).ShouldBe([5, 0, 1]);
            (await tx.GetManyAsync<int>([])).ShouldBeEmpty();
        });
    }

    [Fact]
    public async Task Commit_checks_the_keys_read_by_GetManyAsync()
    {
        var keys = await CreateAccountsAsync(20, balance: _ => 1);
        var attempts = 0;

        await Store.RunAsync(async tx =>
        {
            var balances = await tx.GetManyAsync<int>(keys);
            attempts++;
            if (attempts == 1)
                await OtherStore.PutAsync(keys[19], 11);
            tx.Put("total", balances.Sum());
        });

        (await Store.GetValueAsync<int>("total")).ShouldBe(30);
    }

    [Fact]
    public async Task Reading_key_by_key_sends_linear_traffic_while_unrelated_keys_change()
    {
        var keys = await CreateAccountsAsync(200, balance: _ => 1);
        var observed = new ObservedStore(Store) { AfterRequest = () => OtherStore.PutAsync("unrelated", 0).AsTask() };

        var total = await observed.RunAsync(tx => SumKeyByKeyAsync(tx, keys));

        total.ShouldBe(200);
        observed.Requests.ShouldBe(200);

        // The limit is three items per key. Resending all previous keys with each request would far exceed it.
        observed.ItemsSent.ShouldBeLessThan(3 * 200);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    public async Task Read_only_total_over_300_accounts_completes_with_a_transfer_after_every_request(StmIsolation isolation)
    {
        var keys = await CreateAccountsAsync(300, balance: _ => 100);
        var balances = keys.Select(_ => 100).ToArray();
        var random = new Random(1);
        var observed = new ObservedStore(Store) { AfterRequest = TransferAsync };

        var total = await observed.RunAsync(tx => SumKeyByKeyAsync(tx, keys), new StmOptions { Isolation = isolation, MaxPause = TimeSpan.Zero });

        total.ShouldBe(30_000);

        async Task TransferAsync()
        {
            var from = random.Next(300);
            var to = (from + random.Next(1, 300)) % 300;
            balances[from]--;
            balances[to]++;
            await OtherStore.ChangeAllAsync([EntryChange.Put(keys[from], balances[from]), EntryChange.Put(keys[to], balances[to])]);
        }
    }

    [Fact]
    public async Task Entry_deleted_after_the_snapshot_is_not_seen_as_missing_together_with_older_values()
    {
        var keys = await CreateAccountsAsync(20, balance: _ => 1);
        var totals = new List<int>();
        var attempts = 0;

        await Store.RunAsync(async tx =>
        {
            var partial = await SumKeyByKeyAsync(tx, keys[..19]);
            attempts++;
            if (attempts == 1)
                await OtherStore.ChangeAllAsync([EntryChange.Put(keys[5], 2), EntryChange.Delete(keys[19], Expected.Any)]);
            totals.Add(partial + await tx.GetAsync<int>(keys[19]));
        });

        totals.ShouldBe([20]);
        attempts.ShouldBe(2);
    }

    [Fact]
    public async Task Reading_the_group_version_first_protects_a_count_from_phantoms()
    {
        var attempts = 0;

        var isBooked = await Store.RunAsync(async tx =>
        {
            await tx.GetGroupVersionAsync("show");
            var bookingCount = await Store.CountAsync(KeyRange.Group("show"));
            attempts++;
            if (attempts == 1)
                await OtherStore.PutAsync("{show}:bob", true);
            if (bookingCount == 0)
                tx.Put("{show}:ann", true);
            return bookingCount == 0;
        });

        isBooked.ShouldBeFalse();
        (await Store.CountAsync(KeyRange.Group("show"))).ShouldBe(1);
    }

    private static async Task<int> SumKeyByKeyAsync(StmTransaction tx, string[] keys)
    {
        var sum = 0;
        foreach (var key in keys)
            sum += await tx.GetAsync<int>(key);
        return sum;
    }

    private async Task<string[]> CreateAccountsAsync(int count, Func<int, int> balance)
    {
        var keys = Enumerable.Range(0, count).Select(index => $"account:{index}").ToArray();
        await OtherStore.ChangeAllAsync([.. keys.Select((key, index) => EntryChange.Put(key, balance(index)))]);
        return keys;
    }
}
