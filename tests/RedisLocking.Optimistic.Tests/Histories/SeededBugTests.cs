namespace RedisLocking.Optimistic.Tests.Histories;

/// <summary>Verifies that the serializability checker detects bugs that are injected into a store.</summary>
[Tier.Unit]
public sealed class SeededBugTests
{
    // A bug appears only when transactions overlap in a specific way, which depends on scheduling, so run many rounds.
    private const int Rounds = 300;

    public static TheoryData<int> Seeds => [1, 2, 3, 4, 5];

    [Theory]
    [Tier.System, CpuIntensive]
    [MemberData(nameof(Seeds))]
    public Task Checker_detects_a_store_that_ignores_all_comparisons(int seed) =>
        AssertHasCycleAsync(new NoComparisonsStore(), StmIsolation.SerializableSnapshot, seed);

    [Theory]
    [Tier.System, CpuIntensive]
    [MemberData(nameof(Seeds))]
    public Task Checker_detects_a_store_that_compares_only_written_keys(int seed) =>
        AssertHasCycleAsync(new WrittenKeysOnlyStore(), StmIsolation.Serializable, seed);

    [Theory]
    [Tier.System, CpuIntensive]
    [MemberData(nameof(Seeds))]
    public Task Checker_detects_a_store_that_skips_the_first_comparison(int seed) =>
        AssertHasCycleAsync(new SkipFirstComparisonStore(), StmIsolation.Serializable, seed);

    [Theory]
    [Tier.System, CpuIntensive]
    [MemberData(nameof(Seeds))]
    public Task Checker_detects_cycles_under_ReadCommitted(int seed) =>
        AssertHasCycleAsync(new RecordingStore(new InMemoryVersionedStore()), StmIsolation.ReadCommitted, seed);

    [Fact]
    public void Checker_reports_each_cycle_with_its_dependencies()
    {
        // Both transactions overwrite the version of "a" that they read.
        var update = CreateTransaction("update", reads: [("a", 1)], writes: [("a", 2)]);
        var competingUpdate = CreateTransaction("competing", reads: [("a", 1)], writes: [("a", 3)]);

        // Each transaction writes a key that the other one read as missing, which is a write skew.
        var writesC = CreateTransaction("writesC", reads: [("a", 3), ("b", 0)], writes: [("c", 1)]);
        var writesB = CreateTransaction("writesB", reads: [("c", 0)], writes: [("b", 1)]);

        new SerializationGraph([update, competingUpdate]).FindCycle().ShouldNotBeNull();
        new SerializationGraph([writesC, writesB]).FindCycle()!.ShouldBe(["writesC → writesB (ReadWrite)", "writesB → writesC (ReadWrite)"]);
        new SerializationGraph([writesC, writesB]).FindCycle(dependency => dependency != Dependency.ReadWrite).ShouldBeNull();
        new SerializationGraph([update, writesC]).FindCycle().ShouldBeNull();
    }

    private static async Task AssertHasCycleAsync(RecordingStore store, StmIsolation isolation, int seed)
    {
        var history = await RandomWorkload.RunAsync(store, isolation, seed, Rounds);

        new SerializationGraph(history).FindCycle().ShouldNotBeNull();
    }

    private static CommittedTransaction CreateTransaction(string name, (string, long)[] reads, (string Key, long Version)[] writes) =>
        new(name, reads, writes.ToDictionary(write => write.Key, write => write.Version));

    private sealed class NoComparisonsStore() : RecordingStore(new InMemoryVersionedStore())
    {
        protected override TransactionRequest RewriteRequest(TransactionRequest request) => new([], request.Then, request.Else);
    }

    private sealed class WrittenKeysOnlyStore() : RecordingStore(new InMemoryVersionedStore())
    {
        protected override TransactionRequest RewriteRequest(TransactionRequest request)
        {
            var comparisons = request.Comparisons.Where(comparison => request.Then.Any(operation => operation.Key == comparison.Key));
            return new([.. comparisons], request.Then, request.Else);
        }
    }

    private sealed class SkipFirstComparisonStore() : RecordingStore(new InMemoryVersionedStore())
    {
        protected override TransactionRequest RewriteRequest(TransactionRequest request) => new([.. request.Comparisons.Skip(1)], request.Then, request.Else);
    }
}
