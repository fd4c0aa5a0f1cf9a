using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Tests which anomalies each isolation level allows. Another caller writes between two steps of the first attempt.</summary>
public abstract class IsolationContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    // These cases match the table in docs/versioned-values.md.
    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, false)]
    [InlineData(StmIsolation.Serializable, false)]
    [InlineData(StmIsolation.RepeatableReads, false)]
    [InlineData(StmIsolation.ReadCommitted, true)]
    public async Task Lost_update_occurs_only_under_ReadCommitted(StmIsolation level, bool isAnomalyAllowed)
    {
        await Store.PutAsync("a", 1);
        await RunWithInterferenceAsync(level, () => OtherStore.PutAsync("a", 10).AsTask(), async (tx, interfere) =>
        {
            var a = await tx.GetAsync<int>("a");
            await interfere();
            tx.Put("a", a + 1);
        });

        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(isAnomalyAllowed ? 2 : 11);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, false)]
    [InlineData(StmIsolation.Serializable, false)]
    [InlineData(StmIsolation.RepeatableReads, true)]
    [InlineData(StmIsolation.ReadCommitted, true)]
    public async Task Transaction_body_sees_mixed_revisions_only_below_Serializable(StmIsolation level, bool isAnomalyAllowed)
    {
        await SetBothAsync(1);
        var seen = new List<(int A, int B)>();
        await RunWithInterferenceAsync(level, () => SetBothAsync(2), async (tx, interfere) =>
        {
            var a = await tx.GetAsync<int>("a");
            await interfere();
            seen.Add((a, await tx.GetAsync<int>("b")));
        });

        seen.Any(both => both.A != both.B).ShouldBe(isAnomalyAllowed);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, false)]
    [InlineData(StmIsolation.Serializable, false)]
    [InlineData(StmIsolation.RepeatableReads, false)]
    [InlineData(StmIsolation.ReadCommitted, true)]
    public async Task Read_only_transaction_returns_mixed_revisions_only_under_ReadCommitted(StmIsolation level, bool isAnomalyAllowed)
    {
        await SetBothAsync(1);
        var both = (A: 0, B: 0);
        await RunWithInterferenceAsync(level, () => SetBothAsync(2), async (tx, interfere) =>
        {
            both.A = await tx.GetAsync<int>("a");
            await interfere();
            both.B = await tx.GetAsync<int>("b");
        });

        (both.A != both.B).ShouldBe(isAnomalyAllowed);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, false)]
    [InlineData(StmIsolation.Serializable, false)]
    [InlineData(StmIsolation.RepeatableReads, false)]
    [InlineData(StmIsolation.ReadCommitted, true)]
    public async Task Nonrepeatable_read_occurs_only_under_ReadCommitted(StmIsolation level, bool isAnomalyAllowed)
    {
        await Store.PutAsync("a", 1);
        var differed = false;
        await RunWithInterferenceAsync(level, () => OtherStore.PutAsync("a", 2).AsTask(), async (tx, interfere) =>
        {
            var first = await tx.GetAsync<int>("a");
            await interfere();
            differed |= await tx.GetAsync<int>("a") != first;
        });

        differed.ShouldBe(isAnomalyAllowed);
    }

    // Two doctors are on call, and each can leave only if the other stays.
    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, false)]
    [InlineData(StmIsolation.Serializable, false)]
    [InlineData(StmIsolation.RepeatableReads, false)]
    [InlineData(StmIsolation.ReadCommitted, true)]
    public async Task Write_skew_occurs_only_under_ReadCommitted(StmIsolation level, bool isAnomalyAllowed)
    {
        await SetBothAsync(1);
        await RunWithInterferenceAsync(
            level,
            () => OtherStore.RunAsync(tx => LeaveAsync(tx, "b", () => Task.CompletedTask), level),
            (tx, interfere) => LeaveAsync(tx, "a", interfere));

        var onCall = (await Store.GetAllAsync<int>(["a", "b"])).Sum(entry => entry!.Value);
        onCall.ShouldBe(isAnomalyAllowed ? 0 : 1);

        static async Task LeaveAsync(StmTransaction tx, string doctor, Func<Task> interfere)
        {
            var a = await tx.GetAsync<int>("a");
            var b = await tx.GetAsync<int>("b");
            await interfere();
            if (a + b == 2)
                tx.Put(doctor, 0);
        }
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, false)]
    [InlineData(StmIsolation.Serializable, true)]
    [InlineData(StmIsolation.RepeatableReads, true)]
    [InlineData(StmIsolation.ReadCommitted, true)]
    public async Task Blind_write_conflicts_only_under_SerializableSnapshot(StmIsolation level, bool isAnomalyAllowed)
    {
        await SetBothAsync(1);
        var attempts = 0;
        await RunWithInterferenceAsync(level, () => OtherStore.PutAsync("b", 5).AsTask(), async (tx, interfere) =>
        {
            attempts++;
            var a = await tx.GetAsync<int>("a");
            await interfere();
            tx.Put("b", a);
        });

        attempts.ShouldBe(isAnomalyAllowed ? 1 : 2);
    }

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    [InlineData(StmIsolation.RepeatableReads)]
    [InlineData(StmIsolation.ReadCommitted)]
    public async Task Uncommitted_writes_are_not_visible_at_any_isolation_level(StmIsolation level)
    {
        await Store.PutAsync("a", 1);
        await Store.RunAsync(
            async tx =>
            {
                tx.Put("a", 2);
                (await OtherStore.RunAsync(other => other.GetAsync<int>("a").AsTask(), level)).ShouldBe(1);
            },
            level);
    }

    // Runs a transaction body that receives a callback. The callback runs "interfere" only on its first call, so that each test shows the effect
    // of a single concurrent change.
    private async Task RunWithInterferenceAsync(StmIsolation level, Func<Task> interfere, Func<StmTransaction, Func<Task>, Task> body)
    {
        var hasInterfered = false;
        await Store.RunAsync(tx => body(tx, InterfereOnceAsync), level);

        async Task InterfereOnceAsync()
        {
            if (hasInterfered)
                return;
            hasInterfered = true;
            await interfere();
        }
    }

    private async Task SetBothAsync(int value) => await OtherStore.ChangeAllAsync([EntryChange.Put("a", value), EntryChange.Put("b", value)]);
}
