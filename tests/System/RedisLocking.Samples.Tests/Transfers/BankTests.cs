using System.Text.Json;
using RedisLocking.Optimistic;
using Transfers.Accounts;
using Transfers.Orders;

namespace RedisLocking.Samples.Tests.Transfers;

/// <summary>Tests that a transfer is either completed exactly once or not made, even if its process is killed before any call.</summary>
public sealed class BankTests
{
    private static readonly string[] Accounts = ["a", "b"];

    [Fact]
    public async Task Transfer_interrupted_at_any_step_is_completed_exactly_once()
    {
        // Kill the transfer after zero calls, then after one, and so on, until it has enough calls to complete.
        var killedAfter = 0;
        for (var completed = false; !completed; killedAfter++)
        {
            var store = new InMemoryVersionedStore();
            var bank = await OpenAsync(store);
            completed = await TryCompleteAsync(() => new Bank(new CrashingStore(store, killedAfter)).SendAsync("a", "b", 30));

            (await bank.ReadAsync(Accounts)).Total.ShouldBe(200);

            // Two processes finish the interrupted transfer concurrently.
            await Task.WhenAll(bank.FinishAsync("a"), new Bank(store).FinishAsync("a"));
            var ledger = await bank.ReadAsync(Accounts);
            ledger.Total.ShouldBe(200);
            ledger.IsSettled.ShouldBeTrue();
            (await store.GetAsync<Account>("account:b"))!.Value.Balance.ShouldBe(ledger.Sent == 1 ? 130 : 100);
        }

        // Verify that the loop interrupted the transfer at multiple steps.
        killedAfter.ShouldBeGreaterThan(5);
    }

    [Fact]
    public async Task Transfer_fails_with_insufficient_funds()
    {
        var bank = await OpenAsync(new InMemoryVersionedStore());

        (await bank.SendAsync("a", "b", 101)).ShouldBeFalse();
        (await bank.MoveAsync("a", "b", 101)).ShouldBeFalse();
        (await bank.MoveAsync("a", "b", 100)).ShouldBeTrue();
        (await bank.ReadAsync(Accounts)).Total.ShouldBe(200);
    }

    [Fact]
    public async Task Concurrent_transfers_in_both_directions_preserve_the_total()
    {
        var store = new InMemoryVersionedStore();
        var bank = await OpenAsync(store);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(task => Task.Run(async () =>
        {
            var taskBank = new Bank(store);
            for (var round = 0; round < 50; round++)
            {
                if ((task + round) % 3 == 0)
                    await taskBank.MoveAsync("a", "b", 1);
                else if (task % 2 == 0)
                    await taskBank.SendAsync("a", "b", 1);
                else
                    await taskBank.SendAsync("b", "a", 1);
            }
        })));

        await bank.FinishAsync("a");
        await bank.FinishAsync("b");
        var ledger = await bank.ReadAsync(Accounts);
        ledger.Total.ShouldBe(200);
        ledger.IsSettled.ShouldBeTrue();
    }

    [Fact]
    public async Task Concurrently_added_order_lines_are_all_stored()
    {
        var store = new InMemoryVersionedStore();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(desk => Task.Run(() => new OrderStore(store).AddLineAsync("1", $"by {desk}"))));

        (await new OrderStore(store).ReadAsync("1")).Order().ShouldBe(Enumerable.Range(0, 8).Select(desk => $"by {desk}"));
    }

    [Fact]
    public async Task Order_with_more_lines_than_fit_in_one_transaction_is_read_whole()
    {
        var orders = new OrderStore(new InMemoryVersionedStore());
        string[] lines = [.. Enumerable.Range(0, 1_200).Select(number => $"line {number}")];
        foreach (var line in lines)
            await orders.AddLineAsync("1", line);

        (await orders.ReadAsync("1")).ShouldBe(lines);
    }

    private static async Task<Bank> OpenAsync(IVersionedStore store)
    {
        var bank = new Bank(store);
        foreach (var account in Accounts)
            await bank.OpenAsync(account, 100);
        return bank;
    }

    private static async Task<bool> TryCompleteAsync(Func<Task> transfer)
    {
        try
        {
            await transfer();
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    // Simulates a process that is killed after the specified number of calls.
    private sealed class CrashingStore(IVersionedStore store, int calls) : IVersionedStore
    {
        private int _remainingCalls = calls;

        public JsonSerializerOptions SerializerOptions => store.SerializerOptions;

        public TimeProvider TimeProvider => store.TimeProvider;

        public IStoreHistory History => store.History;

        public ValueTask<TransactionReply> ExecuteAsync(TransactionRequest request, CancellationToken cancellationToken = default)
        {
            var isAlive = _remainingCalls > 0;
            _remainingCalls--;
            return isAlive ? store.ExecuteAsync(request, cancellationToken) : throw new OperationCanceledException("The process is dead.");
        }

        public ValueTask<RangeReply> ReadRangeAsync(RangeRequest request, CancellationToken cancellationToken = default) =>
            store.ReadRangeAsync(request, cancellationToken);

        public ISequence Sequence(string name, SequenceOptions? options = null) => store.Sequence(name, options);
    }
}
