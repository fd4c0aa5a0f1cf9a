using System.Diagnostics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Lets candidates take turns, so that whatever else the machine does meets all of them. Each begins a round as often as
/// the others do. Turns count only when the processes are warm, because .NET compiles busy code again during its first seconds.
/// </summary>
internal static class Rounds
{
    // A candidate is warm when the JIT compilers of all processes together work for less than this share of its turns.
    private const double QuietShare = 0.05;

    // The runtime waits for 100 ms without new code before it optimizes, so a shorter look can find it quiet too early.
    private static readonly TimeSpan ShortestLook = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LongestWarmUp = TimeSpan.FromSeconds(20);

    /// <summary>The results, by candidate and round.</summary>
    public static Task<IReadOnlyList<T>[]> AlternateAsync<T>(this BenchmarkRun run, params Func<Task<T>>[] candidates) =>
        run.AlternateAsync(turnsInRound: 1, candidates);

    /// <summary>The results, by candidate and turn.</summary>
    public static async Task<IReadOnlyList<T>[]> AlternateAsync<T>(this BenchmarkRun run, int turnsInRound, params Func<Task<T>>[] candidates)
    {
        await WarmUpAsync(run, candidates);

        var results = candidates.Select(_ => new List<T>()).ToArray();
        for (var pass = 0; pass < run.Options.Rounds * turnsInRound; pass++)
        {
            for (var turn = 0; turn < candidates.Length; turn++)
            {
                var index = (pass + turn) % candidates.Length;
                results[index].Add(await TakeTurnAsync(candidates[index], run.Stop));
            }
        }

        return results;
    }

    private static async Task WarmUpAsync<T>(BenchmarkRun run, Func<Task<T>>[] candidates)
    {
        var cold = new List<Func<Task<T>>>(candidates);
        var clock = new TurnClock(LongestWarmUp);
        do
        {
            foreach (var candidate in cold.ToArray())
            {
                if (await IsWarmAfterTurnsAsync(run, candidate))
                    cold.Remove(candidate);
            }
        }
        while (cold.Count > 0 && clock.IsRunning);

        if (cold.Count > 0)
            await Console.Error.WriteLineAsync($"  In the next case, the JIT compiler was still busy after {LongestWarmUp.TotalSeconds} s.");
    }

    private static async Task<bool> IsWarmAfterTurnsAsync<T>(BenchmarkRun run, Func<Task<T>> candidate)
    {
        var (compiled, began) = (await run.ReadCompilationTimeAsync(), Stopwatch.GetTimestamp());
        do
        {
            await TakeTurnAsync(candidate, run.Stop);
            if (run.Options.Quick)
                return true;
        }
        while (Stopwatch.GetElapsedTime(began) < ShortestLook);

        return await run.ReadCompilationTimeAsync() - compiled < Stopwatch.GetElapsedTime(began) * QuietShare;
    }

    private static Task<T> TakeTurnAsync<T>(Func<Task<T>> candidate, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        // No candidate pays for the garbage of the one before it.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return candidate();
    }
}
