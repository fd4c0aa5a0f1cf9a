using System.Globalization;

namespace RedisLocking.Optimistic.Tests.Sequences;

/// <summary>A process that allocates sequence numbers from concurrent tasks and prints each range as <c>FIRST LAST</c>.</summary>
internal static class SequenceWorker
{
    private const int TaskCount = 8;

    /// <summary>Allocates and prints the numbers.</summary>
    /// <param name="arguments">The connection string, the count, and the block size (0 to disable blocks).</param>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var connectionString = arguments[0];
        var remaining = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        var blockSize = int.Parse(arguments[2], CultureInfo.InvariantCulture);
        await using var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = connectionString, OperationDeadline = TimeSpan.FromSeconds(30) });
        var sequence = blockSize == 0 ? store.Sequence("numbers") : store.Sequence("numbers").InBlocksOf(blockSize);

        var tasks = Enumerable.Range(0, TaskCount).Select(taskIndex => Task.Run(() => AllocateAsync(taskIndex)));
        var ranges = await Task.WhenAll(tasks).WaitAsync(TimeSpan.FromMinutes(10));

        foreach (var range in ranges.SelectMany(taskRanges => taskRanges))
            await Console.Out.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"{range.First} {range.Last}"));
        return 0;

        // Requests 1, 2 and 3 numbers in turn, until the tasks together have allocated the specified count.
        async Task<List<SequenceRange>> AllocateAsync(int taskIndex)
        {
            var allocated = new List<SequenceRange>();
            for (var round = taskIndex; ; round++)
            {
                var requested = 1 + (round % 3);
                var remainingAfterRequest = Interlocked.Add(ref remaining, -requested);
                var available = remainingAfterRequest + requested;
                if (available <= 0)
                    return allocated;

                allocated.Add(await sequence.NextAsync(Math.Min(requested, available)));
            }
        }
    }
}
