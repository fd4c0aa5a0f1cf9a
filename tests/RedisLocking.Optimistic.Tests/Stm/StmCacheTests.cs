using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Tests the number of requests that a transaction body needs when this process has cached its entries.</summary>
[Tier.Unit]
public sealed class StmCacheTests
{
    // Disable the delay between attempts, because nothing advances the fake clock.
    private static readonly StmOptions NoPause = new() { MaxAttempts = 10_000, MaxPause = TimeSpan.Zero };

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryVersionedStore _innerStore;
    private readonly CountingStore _store;

    public StmCacheTests()
    {
        _innerStore = new InMemoryVersionedStore(timeProvider: _time);
        _store = new CountingStore(_innerStore);
    }

    [Fact]
    public async Task Cached_entry_saves_the_read_request()
    {
        // The first transaction needs a read and a commit. The second needs only a commit.
        await IncrementAsync("a");
        _store.Requests.ShouldBe(2);

        await IncrementAsync("a");
        _store.Requests.ShouldBe(3);
    }

    [Fact]
    public async Task Stale_cached_entry_requires_two_commit_requests()
    {
        await IncrementAsync("a");
        await _innerStore.PutAsync("a", 10);

        await IncrementAsync("a");

        // The first transaction needed a read and a commit, and the second needed two commits.
        _store.Requests.ShouldBe(4);
        _store.Conflicts.ShouldBe(1);
    }

    [Fact]
    public async Task Entries_written_together_are_cached_together()
    {
        await IncrementAsync("a", "b");

        // The first transaction needs two reads and a commit. The second needs only a commit.
        _store.Requests.ShouldBe(3);

        await IncrementAsync("b", "a");
        _store.Requests.ShouldBe(4);
    }

    [Fact]
    public async Task Cached_entry_expires_after_one_second()
    {
        await IncrementAsync("a");
        _time.Advance(TimeSpan.FromSeconds(1));

        await IncrementAsync("a");

        // Each transaction needed a read and a commit.
        _store.Requests.ShouldBe(4);
    }

    [Fact]
    public async Task Large_value_is_not_cached()
    {
        // The cache accepts values of at most 2,048 bytes, so each transaction needs a read and a commit.
        await _innerStore.PutAsync("a", new string('a', 3000));
        for (var round = 0; round < 2; round++)
            await _store.RunAsync(async tx => tx.Put("a", await tx.GetAsync<string>("a")));

        _store.Requests.ShouldBe(4);
    }

    [Theory]
    [InlineData(StmIsolation.RepeatableReads)]
    [InlineData(StmIsolation.ReadCommitted)]
    public async Task Weaker_isolation_levels_do_not_use_the_cache(StmIsolation isolation)
    {
        await IncrementAsync("a");

        await _store.RunAsync(async tx => tx.Put("a", await tx.GetAsync<int>("a") + 1), isolation);

        // Each transaction needed a read and a commit.
        _store.Requests.ShouldBe(4);
    }

    [Fact]
    public async Task Concurrent_bodies_in_one_process_do_not_conflict_on_the_same_entry()
    {
        const int bodies = 50;
        await IncrementAsync("a");

        await Task.WhenAll(Enumerable.Range(0, bodies).Select(_ => Task.Run(() => IncrementAsync("a")))).WithTestTimeout();

        (await _innerStore.GetAsync<int>("a"))!.Value.ShouldBe(1 + bodies);
        _store.Conflicts.ShouldBe(0);
        _store.Requests.ShouldBe(2 + bodies);
    }

    [Fact]
    public async Task Concurrent_bodies_in_one_process_do_not_conflict_on_a_sequence()
    {
        const int bodies = 150;
        await AddNumberAsync();

        await Task.WhenAll(Enumerable.Range(0, bodies).Select(_ => Task.Run(AddNumberAsync))).WithTestTimeout();

        (await _innerStore.Sequence("order").PeekAsync()).ShouldBe(2 + bodies);
        _store.Conflicts.ShouldBe(0);

        Task AddNumberAsync() => _store.RunAsync(
            async tx =>
            {
                var numbers = await tx.NextAsync("order");
                tx.Put($"order:{numbers.First}", "new");
            },
            NoPause);
    }

    [Fact]
    public async Task Changing_a_group_member_does_not_cause_a_conflict_for_the_next_body()
    {
        for (var round = 0; round < 3; round++)
            await _store.RunAsync(async tx => tx.Put("{g}:a", await tx.GetGroupVersionAsync("g")));

        _store.Conflicts.ShouldBe(0);
    }

    [Fact]
    public async Task Transaction_body_waits_only_for_commits_that_write_what_it_reads()
    {
        await IncrementAsync("a");

        // Delay the reply to one commit of "a". The next body that reads "a" must wait for it, but a body that reads "b" must not.
        var gate = new TaskCompletionSource();
        _store.Gate = gate.Task;
        var writing = IncrementAsync("a");
        var waiting = IncrementAsync("a");
        _store.Gate = Task.CompletedTask;

        await IncrementAsync("b").WithTestTimeout();
        waiting.IsCompleted.ShouldBeFalse();
        gate.SetResult();

        (await writing.WithTestTimeout()).ShouldBe(2);
        (await waiting.WithTestTimeout()).ShouldBe(3);
    }

    [Fact]
    public async Task Waiting_for_another_commit_can_be_canceled()
    {
        await IncrementAsync("a");
        var gate = new TaskCompletionSource();
        _store.Gate = gate.Task;
        var writing = IncrementAsync("a");
        using var cancel = new CancellationTokenSource();
        var waiting = _store.RunAsync(async tx => tx.Put("a", await tx.GetAsync<int>("a") + 1), cancellationToken: cancel.Token);

        await cancel.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
        gate.SetResult();
        (await writing.WithTestTimeout()).ShouldBe(2);
    }

    // Increments the entries in one transaction, and returns the new value of the last one.
    private Task<int> IncrementAsync(params string[] keys) => _store.RunAsync(
        async tx =>
        {
            var newValue = 0;
            foreach (var key in keys)
            {
                newValue = await tx.GetAsync<int>(key) + 1;
                tx.Put(key, newValue);
            }

            return newValue;
        },
        NoPause);
}
