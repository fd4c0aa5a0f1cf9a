using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Sequences;

/// <summary>Tests concurrent allocation of sequence numbers by multiple processes, some of which use blocks.</summary>
[Tier.System]
public sealed class SequenceProcessTests
{
    private const int ProcessCount = 8;

    private const int BlockSize = 100;
    private static readonly TimeSpan ProcessTimeout = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task Eight_processes_receive_unique_sequence_numbers()
    {
        await using var server = await RedisServer.StartAsync();
        var countPerProcess = LongRun.Numbers / ProcessCount;

        var allocations = Enumerable.Range(0, ProcessCount)
            .Select(process => RunWorkerAsync(server, countPerProcess, blockSize: process % 2 == 0 ? 0 : BlockSize));
        var allocated = await Task.WhenAll(allocations);

        var numbers = allocated.SelectMany(processNumbers => processNumbers).Order().ToList();
        numbers.Count.ShouldBe(countPerProcess * ProcessCount);
        var duplicateCount = numbers.Zip(numbers.Skip(1)).Count(pair => pair.First == pair.Second);
        duplicateCount.ShouldBe(0);
        numbers[0].ShouldBe(1);
        numbers[^1].ShouldBeLessThanOrEqualTo(numbers.Count + (ProcessCount / 2 * BlockSize), "each process leaves at most one block unused");
    }

    private static async Task<List<long>> RunWorkerAsync(RedisServer server, int count, int blockSize)
    {
        string[] command =
        [
            typeof(SequenceWorker).Assembly.Location, "numbers", server.ConnectionString, count.ToString(CultureInfo.InvariantCulture),
            blockSize.ToString(CultureInfo.InvariantCulture),
        ];
        await using var process = ServerProcess.StartInteractive(new Command("dotnet", command));
        var numbers = await ReadNumbersAsync(process.StandardOutput);
        await process.WaitForExitAsync();
        process.ExitCode.ShouldBe(0);
        return numbers;
    }

    // Each line is an inclusive range. For example, "4 6" represents the numbers 4, 5 and 6.
    private static async Task<List<long>> ReadNumbersAsync(StreamReader output)
    {
        var numbers = new List<long>();
        while (await output.ReadLineAsync().WaitAsync(ProcessTimeout) is { } line)
        {
            if (line.Split(' ') is not [var firstText, var lastText])
                throw new InvalidOperationException($"The worker printed a line that isn't a range: {line}");

            var first = long.Parse(firstText, CultureInfo.InvariantCulture);
            var last = long.Parse(lastText, CultureInfo.InvariantCulture);
            for (var number = first; number <= last; number++)
                numbers.Add(number);
        }

        return numbers;
    }
}
