using RedisLocking.Optimistic.Tests.Stores;

namespace RedisLocking.Optimistic.Tests.Histories;

/// <summary>Checks the recorded transaction history of each isolation level for dependency cycles.</summary>
public abstract class HistoryContract<TFixture>(TFixture fixture) : StoreContract(fixture), IClassFixture<TFixture>
    where TFixture : StoreFixture
{
    private const int Rounds = 25;

    [Theory]
    [InlineData(StmIsolation.SerializableSnapshot, 1)]
    [InlineData(StmIsolation.SerializableSnapshot, 2)]
    [InlineData(StmIsolation.Serializable, 3)]
    [InlineData(StmIsolation.Serializable, 4)]
    [InlineData(StmIsolation.RepeatableReads, 5)]
    public async Task Committed_transactions_are_serializable(StmIsolation isolation, int seed)
    {
        var history = await RandomWorkload.RunAsync(new RecordingStore(Store), isolation, seed, Rounds);

        new SerializationGraph(history).FindCycle().ShouldBeNull();
        history.Sum(transaction => transaction.Writes.Count).ShouldBePositive();
    }

    // ReadCommitted allows lost updates, but not dirty reads or interleaved commits.
    [Fact]
    public async Task ReadCommitted_history_has_no_dirty_reads_or_write_dependency_cycles()
    {
        var history = await RandomWorkload.RunAsync(new RecordingStore(Store), StmIsolation.ReadCommitted, seed: 6, Rounds);

        new SerializationGraph(history).FindCycle(dependency => dependency != Dependency.ReadWrite).ShouldBeNull();
        var written = history.SelectMany(transaction => transaction.Writes.Select(write => (write.Key, write.Value))).ToHashSet();
        history.SelectMany(transaction => transaction.Reads).Where(read => read.Version != 0).ShouldAllBe(read => written.Contains(read));
    }
}
