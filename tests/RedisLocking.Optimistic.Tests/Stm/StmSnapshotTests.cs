using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Verifies that at the snapshot isolation levels, every attempt sees only a state that existed in the store.</summary>
[Tier.Unit]
public sealed class StmSnapshotTests
{
    private const int GroupCount = 4;

    // Disable the delay between attempts, because nothing advances the fake clock.
    private static readonly StmOptions NoPause = new() { MaxAttempts = 10_000, MaxPause = TimeSpan.Zero };

    // The keys are "{g0}:0", "{g1}:1" and so on, where the hash tag is the group.
    private static readonly string[] Keys = [.. Enumerable.Range(0, 40).Select(index => $"{{g{index % GroupCount}}}:{index}")];

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [Tier.System, CpuIntensive]
    [InlineData(StmIsolation.SerializableSnapshot)]
    [InlineData(StmIsolation.Serializable)]
    public async Task Random_reads_under_random_writes_match_one_state_of_the_model(StmIsolation isolation)
    {
        for (var seed = 0; seed < 100; seed++)
            await VerifyRandomReadsAsync(isolation, seed);
    }

    [Fact]
    public async Task Reads_after_a_caught_restart_also_throw()
    {
        var store = new InMemoryVersionedStore(timeProvider: _time);
        var attempts = 0;
        int? leaked = null;

        await store.RunAsync(async tx =>
        {
            await tx.GetAsync<int>("a");
            attempts++;
            if (attempts > 1)
                return;
            await store.ChangeAllAsync([EntryChange.Put("a", 1), EntryChange.Put("b", 1)]);
            try
            {
                await tx.GetAsync<int>("b");
            }
            catch (OperationCanceledException)
            {
                leaked = await tx.GetAsync<int>("b");
            }
        });

        leaked.ShouldBeNull();
        attempts.ShouldBe(2);
    }

    [Fact]
    public async Task Read_only_body_on_cached_entries_does_not_conflict_with_commits_of_the_same_process()
    {
        var store = new InMemoryVersionedStore(timeProvider: _time);
        await IncrementAsync();

        var values = await store.RunAsync(
            async tx =>
            {
                var read = await tx.GetManyAsync<int>(["a"]);
                await IncrementAsync();
                return read;
            },
            new StmOptions { MaxAttempts = 1 });

        // The first run read the cached value 1 and made it stale. The second run read 2, although MaxAttempts is 1.
        values.ShouldBe([2]);

        Task IncrementAsync() => store.RunAsync(async tx => tx.Put("a", await tx.GetAsync<int>("a") + 1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Body_restarts_when_a_failover_loses_a_write_that_it_has_read(bool isReplicaWritten)
    {
        var primary = new InMemoryVersionedStore(timeProvider: _time);
        var replica = new InMemoryVersionedStore(timeProvider: _time);
        foreach (var server in (IVersionedStore[])[primary, replica])
            await server.ChangeAllAsync([.. Keys.Select(key => EntryChange.Put(key, 10))]);

        // The replica misses a transfer from a key in the first half to a key in the second half.
        await primary.ChangeAllAsync([EntryChange.Put(Keys[15], 5), EntryChange.Put(Keys[35], 15)]);
        _time.Advance(TimeSpan.FromSeconds(1));
        if (isReplicaWritten)
            await replica.PutAsync("unrelated", 0);
        var observed = new ObservedStore(primary);

        var total = await observed.RunAsync(async tx =>
        {
            var firstHalf = await tx.GetManyAsync<int>(Keys[..20]);
            observed.Inner = replica;
            var secondHalf = await tx.GetManyAsync<int>(Keys[20..]);
            return firstHalf.Sum() + secondHalf.Sum();
        });

        total.ShouldBe(400);
    }

    private async Task VerifyRandomReadsAsync(StmIsolation isolation, int seed)
    {
        var random = new Random(seed);
        var store = new InMemoryVersionedStore(timeProvider: _time);

        // Every state that the store has had, oldest first. A state has the value of each key and the version of each group, where 0 means absent.
        var states = new List<Dictionary<string, long>> { new() };
        var sawOnlyRealStates = true;
        var writePercent = random.Next(5, 100);
        var observed = new ObservedStore(store) { AfterRequest = WriteOccasionallyAsync };
        for (var write = 0; write < 30; write++)
            await WriteRandomKeysAsync();

        // Later rounds start with the entries that previous rounds have cached.
        for (var round = 0; round < 4; round++)
        {
            var startStateIndex = states.Count - 1;
            var reads = await observed.RunAsync(ReadRandomKeysAsync, NoPause with { Isolation = isolation });
            sawOnlyRealStates.ShouldBeTrue($"With seed {seed}, an attempt read values that never existed together.");
            var isCurrent = states.Skip(startStateIndex).Any(state => Matches(state, reads));
            isCurrent.ShouldBeTrue($"With seed {seed}, the transaction returned a state that was replaced before it started.");
        }

        async Task<List<(string Key, long Value)>> ReadRandomKeysAsync(StmTransaction tx)
        {
            var seen = new List<(string Key, long Value)>();
            for (var step = 0; step < 20; step++)
            {
                var keys = random.GetItems(Keys, random.Next(1, 4));
                var group = $"g{random.Next(GroupCount)}";
                var readsGroupVersion = random.Next(15) == 0;
                if (readsGroupVersion)
                    seen.Add((group, await tx.GetGroupVersionAsync(group)));
                else if (keys is [var key])
                    seen.Add((key, await tx.GetAsync<long>(key)));
                else
                    seen.AddRange(keys.Zip(await tx.GetManyAsync<long>(keys)));

                // Only record the result, because a failed assertion would be swallowed if the attempt is restarted.
                sawOnlyRealStates &= states.Exists(state => Matches(state, seen));
            }

            return seen;
        }

        async Task WriteOccasionallyAsync()
        {
            if (random.Next(100) < writePercent)
                await WriteRandomKeysAsync();
        }

        async Task WriteRandomKeysAsync()
        {
            var state = new Dictionary<string, long>(states[^1]);
            var keys = random.GetItems(Keys, 3).Distinct().ToList();
            foreach (var key in keys)
            {
                var isDeleted = random.Next(5) == 0;
                state[key] = isDeleted ? 0 : states.Count;
            }

            await store.ChangeAllAsync([.. keys.Select(key => CreateChange(key, state[key]))]);
            for (var group = 0; group < GroupCount; group++)
                state[$"g{group}"] = await store.Group($"g{group}").GetVersionAsync();
            states.Add(state);
        }
    }

    private static EntryChange CreateChange(string key, long value) => value == 0 ? EntryChange.Delete(key, Expected.Any) : EntryChange.Put(key, value);

    private static bool Matches(Dictionary<string, long> state, List<(string Key, long Value)> seen) =>
        seen.TrueForAll(read => state.GetValueOrDefault(read.Key) == read.Value);
}
