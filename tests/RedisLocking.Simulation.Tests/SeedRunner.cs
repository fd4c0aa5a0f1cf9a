using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests;

/// <summary>Runs seeds. It limits the thread pool to one thread, so it needs a dedicated process.</summary>
internal static class SeedRunner
{
    /// <summary>
    /// Prints the first seed that violates each invariant, with the last lines of its trace. If <paramref name="lines"/> is zero, stops at the first
    /// failure. Returns the exit code.
    /// </summary>
    public static int Play(int first, int count, int lines) => RunOnOneThread(async () =>
    {
        var failures = new Dictionary<string, List<int>>();
        foreach (var seed in Enumerable.Range(first, count))
        {
            var failure = await new Run(seed, traces: false).PlayAsync();
            if (failure is null)
                continue;

            var invariant = failure.Split(':')[0];
            if (failures.TryAdd(invariant, []))
                await ReportAsync(seed, lines);
            failures[invariant].Add(seed);
            if (lines == 0)
                return 1;
        }

        foreach (var (invariant, seeds) in failures)
            Console.WriteLine($"{seeds.Count} seeds violate: {invariant}. The first seeds: {string.Join(", ", seeds.Take(10))}");
        var failed = failures.Values.Sum(seeds => seeds.Count);
        Console.WriteLine($"{count - failed} passed, {failed} failed");
        return failed == 0 ? 0 : 1;
    });

    /// <summary>Prints the complete trace of each seed.</summary>
    public static int Trace(int first, int count) => RunOnOneThread(async () =>
    {
        foreach (var seed in Enumerable.Range(first, count))
        {
            var run = new Run(seed, traces: true);
            await run.PlayAsync();
            Console.WriteLine(string.Join('\n', run.Timeline.Lines.Prepend($"Seed {seed}: {run.Scenario}")));
        }

        return 0;
    });

    private static async Task ReportAsync(int seed, int lines)
    {
        var run = new Run(seed, traces: true);
        var failure = await run.PlayAsync();
        Console.WriteLine($"Seed {seed} violates an invariant: {failure ?? "the seed did not reproduce its failure"}");
        Console.WriteLine($"Reproduce it with: tests/run.sh simulate --first {seed} --seeds 1\n{run.Scenario}");
        Console.WriteLine(string.Join('\n', run.Timeline.Lines.TakeLast(lines)));
    }

    private static int RunOnOneThread(Func<Task<int>> play)
    {
        if (!ThreadPool.SetMinThreads(workerThreads: 1, completionPortThreads: 1))
            throw new InvalidOperationException("The thread pool's minimum cannot be set to one thread.");
        if (!ThreadPool.SetMaxThreads(workerThreads: 1, completionPortThreads: 1))
            throw new InvalidOperationException("The thread pool cannot be limited to one thread.");
        return Task.Run(play).GetAwaiter().GetResult();
    }
}
