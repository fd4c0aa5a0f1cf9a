using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Histories;

/// <summary>Runs random transactions on a few entries and records what they read and wrote.</summary>
internal static class RandomWorkload
{
    private const int WorkerCount = 8;
    private const int KeyCount = 4;
    private static readonly StmOptions ManyAttempts = new() { MaxAttempts = 10_000, MaxPause = TimeSpan.FromMilliseconds(5) };

    public static async Task<IReadOnlyList<CommittedTransaction>> RunAsync(RecordingStore store, StmIsolation isolation, int seed, int rounds)
    {
        var workers = Enumerable.Range(0, WorkerCount).Select(worker => Task.Run(() =>
        {
            var random = new Random((seed * WorkerCount) + worker);
            return WorkAsync(store, ManyAttempts with { Isolation = isolation }, worker, random, rounds);
        }));
        var histories = await Task.WhenAll(workers).WithTestTimeout();
        return [.. histories.SelectMany(history => history)];
    }

    private static async Task<List<CommittedTransaction>> WorkAsync(RecordingStore store, StmOptions options, int worker, Random random, int rounds)
    {
        var history = new List<CommittedTransaction>();
        for (var round = 0; round < rounds; round++)
        {
            // Choose the reads and writes up front, so that every attempt performs the same steps.
            var steps = Enumerable.Range(0, random.Next(2, 6))
                .Select(_ => new Step(Key: $"k{random.Next(KeyCount)}", IsWrite: random.Next(2) == 0))
                .ToList();
            var transaction = await RunTransactionAsync(store, options, $"{worker}/{round}", steps);
            history.Add(transaction);
        }

        return history;
    }

    private static async Task<CommittedTransaction> RunTransactionAsync(RecordingStore store, StmOptions options, string name, List<Step> steps)
    {
        var writtenVersions = RecordingStore.StartRecording();
        var reads = new List<(string Key, long Version)>();
        await store.RunAsync(RunAttemptAsync, options);
        return new CommittedTransaction(name, reads, writtenVersions);

        async Task RunAttemptAsync(StmTransaction tx)
        {
            // Only the reads of the attempt that commits belong to the history.
            reads.Clear();
            var writtenKeys = new HashSet<string>(StringComparer.Ordinal);
            foreach (var (key, isWrite) in steps)
            {
                // Yield so that transactions overlap even on a single processor.
                await Task.Yield();

                // A read would return the attempt's pending write, which isn't a dependency on another transaction.
                if (writtenKeys.Contains(key))
                    continue;

                if (isWrite)
                {
                    writtenKeys.Add(key);
                    tx.Put(key, name);
                }
                else
                {
                    var entry = await tx.GetEntryAsync<string>(key);
                    reads.Add((key, entry?.Version ?? 0));
                }
            }
        }
    }

    private sealed record Step(string Key, bool IsWrite);
}
