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
                .Select(_ => (Key: $"k{random.Next(KeyCount)}", Writes: random.Next(2) == 0))
                .ToList();
            history.Add(await RunOneAsync(store, options, $"{worker}/{round}", steps));
        }

        return history;
    }

    private static async Task<CommittedTransaction> RunOneAsync(RecordingStore store, StmOptions options, string name, List<(string Key, bool Writes)> steps)
    {
        var written = RecordingStore.StartRecording();
        var reads = new List<(string Key, long Version)>();
        await store.RunAsync(
            async tx =>
            {
                reads.Clear();
                var writtenKeys = new HashSet<string>(StringComparer.Ordinal);
                foreach (var (key, writes) in steps)
                {
                    // Yield so that transactions overlap even on a single processor.
                    await Task.Yield();
                    if (writtenKeys.Contains(key))
                        continue;

                    if (writes)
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
            },
            options);
        return new CommittedTransaction(name, reads, written);
    }
}
