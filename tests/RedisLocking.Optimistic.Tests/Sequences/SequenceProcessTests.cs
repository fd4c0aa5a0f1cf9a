using System.Diagnostics;
using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Sequences;

/// <summary>Tests concurrent allocation of sequence numbers by multiple processes, some of which use blocks.</summary>
[Tier.System]
public sealed class SequenceProcessTests
{
    private const int Processes = 8;

    private static readonly TimeSpan ProcessTimeout = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task Eight_processes_receive_unique_sequence_numbers()
    {
        await using var server = await RedisServer.StartAsync();
        var each = LongRun.Numbers / Processes;

        var taken = await Task.WhenAll(Enumerable.Range(0, Processes).Select(process => TakeAsync(server, each, block: process % 2 == 0 ? 0 : 100)));

        var numbers = taken.SelectMany(processNumbers => processNumbers).Order().ToList();
        numbers.Count.ShouldBe(each * Processes);
        numbers.Zip(numbers.Skip(1)).Count(pair => pair.First == pair.Second).ShouldBe(0);
        numbers[0].ShouldBe(1);
        numbers[^1].ShouldBeLessThanOrEqualTo(numbers.Count + (Processes / 2 * 100), "no more than a block is lost with a process");
    }

    private static async Task<List<long>> TakeAsync(RedisServer server, int count, int block)
    {
        string[] command =
        [
            typeof(SequenceWorker).Assembly.Location, "numbers", server.ConnectionString, count.ToString(CultureInfo.InvariantCulture),
            block.ToString(CultureInfo.InvariantCulture),
        ];
        using var process = Process.Start(new ProcessStartInfo("dotnet", command) { RedirectStandardOutput = true })!;
        try
        {
            var numbers = new List<long>(count);
            while (await process.StandardOutput.ReadLineAsync().WaitAsync(ProcessTimeout) is { } line)
            {
                if (line.Split(' ') is not [var firstText, var lastText])
                    throw new InvalidOperationException(line);

                var first = long.Parse(firstText, CultureInfo.InvariantCulture);
                var last = long.Parse(lastText, CultureInfo.InvariantCulture);
                for (var number = first; number <= last; number++)
                    numbers.Add(number);
            }

            await process.WaitForExitAsync().WaitAsync(ProcessTimeout);
            process.ExitCode.ShouldBe(0);
            return numbers;
        }
        finally
        {
            if (!process.HasExited)
                process.Kill();
        }
    }
}
