using System.Globalization;

namespace RedisLocking.Optimistic.Tests.Sequences;

/// <summary>A process that allocates sequence numbers from concurrent tasks and prints each range as <c>FIRST LAST</c>.</summary>
internal static class SequenceWorker
{
    private const int TaskCount = 8;

    /// <summary>Allocates and prints the numbers.</summary>
    /// <param name="options">The connection string, the count, and the block size (0 to disable blocks).</param>
    public static async Task<int> RunAsync(string[] options)
    {
        var count = int.Parse(options[1], CultureInfo.InvariantCulture);
        var blockSize = int.Parse(options[2], CultureInfo.InvariantCulture);
        await using var store = new RedisVersionedStore(new RedisStoreOptions { ConnectionString = options[0], OperationDeadline = TimeSpan.FromSeconds(30) });
        var sequence = blockSize == 0 ? store.Sequence("numbers") : store.Sequence("numbers").InBlocksOf(blockSize);
        var remaining = count;
        var ranges = await Task.WhenAll(Enumerable.Range(0, TaskCount).Select(task => Task.Run(async () =>
        {
            var allocated = new List<SequenceRange>();
            var requested = task;
            while (true)
            {
                requested = 1 + (requested % 3);
                var available = Interlocked.Add(ref remaining, -requested) + requested;
                if (available <= 0)
                    return allocated;
                allocated.Add(await sequence.NextAsync(Math.Min(requested, available)));
            }
        }))).WaitAsync(TimeSpan.FromMinutes(10));

        foreach (var range in ranges.SelectMany(taskRanges => taskRanges))
            await Console.Out.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{range.First} {range.Last}"));
        return 0;
    }
}
