using RedisLocking.Optimistic.Tests.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Stm;

/// <summary>Tests transaction bodies, which are retried until they commit without a conflict.</summary>
public abstract partial class StmContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    [Fact]
    public async Task Writes_of_a_transaction_body_are_committed_atomically_when_it_completes()
    {
        await Store.PutAsync("a", 1);

        var seen = await Store.RunAsync(async tx =>
        {
            var a = await tx.GetAsync<int>("a");
            tx.Put("b", a + 1);
            tx.Delete("a");
            (await OtherStore.GetAsync<int>("b")).ShouldBeNull();
            return a;
        });

        seen.ShouldBe(1);
        (await Store.GetAsync<int>("a")).ShouldBeNull();
        (await Store.GetAsync<int>("b"))!.Value.ShouldBe(2);
    }

    [Fact]
    public async Task Transaction_body_reads_its_own_writes() => await Store.RunAsync(async tx =>
    {
        (await tx.GetAsync<int>("a")).ShouldBe(0);
        tx.Put("a", 5);
        (await tx.GetEntryAsync<int>("a"))!.Value.ShouldBe(5);
        tx.Delete("a");
        (await tx.GetEntryAsync<int>("a")).ShouldBeNull();
        (await tx.GetAsync<string>("nothing")).ShouldBeNull();
    });

    [Fact]
    public async Task Transaction_body_is_retried_with_concurrent_changes()
    {
        await Store.PutAsync("a", 1);
        var attempts = 0;

        await Store.RunAsync(async tx =>
        {
            var a = await tx.GetAsync<int>("a");
            attempts++;
            if (attempts == 1)
                await OtherStore.PutAsync("a", 10);
            tx.Put("a", a + 1);
        });

        attempts.ShouldBe(2);
        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(11);
    }

    [Fact]
    public async Task Concurrent_creation_or_deletion_of_an_entry_causes_a_retry()
    {
        var attempts = 0;
        await Store.RunAsync(async tx =>
        {
            var before = await tx.GetEntryAsync<int>("a");
            attempts++;
            if (attempts == 1)
                await OtherStore.PutAsync("a", 1);
            else if (attempts == 2)
                await OtherStore.DeleteAsync("a");
            tx.Put("seen", before is null ? "nothing" : "something");
        });

        attempts.ShouldBe(3);
        (await Store.GetAsync<string>("seen"))!.Value.ShouldBe("nothing");
    }

    [Fact]
    public async Task Transaction_body_that_throws_writes_nothing()
    {
        await Should.ThrowAsync<FormatException>(Store.RunAsync(tx =>
        {
            tx.Put("a", 1);
            throw new FormatException();
        }));

        (await Store.GetAsync<int>("a")).ShouldBeNull();
    }

    [Fact]
    public async Task Transaction_body_that_always_conflicts_fails_with_the_most_contended_key()
    {
        var attempts = 0;
        var options = new StmOptions { MaxAttempts = 6, MaxPause = TimeSpan.FromMilliseconds(1) };

        var conflict = await Should.ThrowAsync<StmConflictException>(Store.RunAsync(
            async tx =>
            {
                await tx.GetAsync<int>("cold");
                await tx.GetAsync<int>("hot");
                attempts++;

                // One attempt conflicts on "cold", and the other five conflict on "hot".
                await OtherStore.PutAsync(attempts == 3 ? "cold" : "hot", attempts);
                tx.Put("result", attempts);
            },
            options));

        conflict.Attempts.ShouldBe(6);
        conflict.HottestKey.ShouldBe("hot");
        conflict.Message.ShouldContain("6 times");
        conflict.Message.ShouldContain("'hot' caused 5 of the conflicts");
        attempts.ShouldBe(6);
        (await Store.GetAsync<int>("result")).ShouldBeNull();
    }

    [Fact]
    public async Task Transaction_body_is_retried_even_if_it_catches_the_restart_exception()
    {
        await Store.PutAsync("a", 1);
        await Store.PutAsync("b", 1);
        var attempts = 0;

        await Store.RunAsync(async tx =>
        {
            attempts++;
            var isFirstAttempt = attempts == 1;
            await tx.GetAsync<int>("a");
            if (isFirstAttempt)
                await OtherStore.ChangeAllAsync([EntryChange.Put("a", 2), EntryChange.Put("b", 2)]);
            try
            {
                await tx.GetAsync<int>("b");
            }
            catch (Exception) when (isFirstAttempt)
            {
                tx.Put("swallowed", true);
            }
        });

        attempts.ShouldBe(2);
        (await Store.GetAsync<bool>("swallowed")).ShouldBeNull();
    }

    [Fact]
    public async Task Cancellation_stops_the_transaction_attempts()
    {
        using var cancel = new CancellationTokenSource();
        await Should.ThrowAsync<OperationCanceledException>(Store.RunAsync(
            async tx =>
            {
                await tx.GetAsync<int>("a");
                await OtherStore.PutAsync("a", 1);
                await cancel.CancelAsync();
                tx.Put("a", 2);
            },
            cancellationToken: cancel.Token));

        (await Store.GetAsync<int>("a"))!.Value.ShouldBe(1);
    }

    [Fact]
    public async Task Completed_transaction_cannot_be_used()
    {
        StmTransaction? completed = null;
        await Store.RunAsync(tx =>
        {
            completed = tx;
            return Task.CompletedTask;
        });

        Should.Throw<InvalidOperationException>(() => completed!.Put("a", 1)).Message.ShouldContain("has already returned");
        await Should.ThrowAsync<InvalidOperationException>(async () => await completed!.GetAsync<int>("a"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10_001)]
    public async Task Out_of_range_MaxAttempts_is_rejected(int attempts) =>
        (await Should.ThrowAsync<ArgumentException>(() => Store.RunAsync(_ => Task.CompletedTask, new StmOptions { MaxAttempts = attempts })))
            .Message.ShouldContain("between 1 and 10,000");

    [Fact]
    public async Task Concurrent_transaction_bodies_on_the_same_entries_lose_no_update()
    {
        const int workers = 8;
        const int rounds = 20;
        await Task.WhenAll(Enumerable.Range(0, workers).Select(worker => Task.Run(async () =>
        {
            var store = worker % 2 == 0 ? Store : OtherStore;
            for (var round = 0; round < rounds; round++)
                await store.RunAsync(AddToBothAsync, new StmOptions { MaxAttempts = 10_000 });
        }))).WithTestTimeout();

        (await Store.GetAllAsync<int>(["a", "b"])).Select(entry => entry!.Value).ShouldBe([workers * rounds, workers * rounds]);

        static async Task AddToBothAsync(StmTransaction tx)
        {
            var a = await tx.GetAsync<int>("a");
            var b = await tx.GetAsync<int>("b");
            a.ShouldBe(b);
            tx.Put("a", a + 1);
            tx.Put("b", b + 1);
        }
    }
}
