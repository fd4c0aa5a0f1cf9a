using System.Diagnostics;

namespace RedisLocking.Benchmarks.Harness;

/// <summary>
/// Runs candidates in alternating turns, so that background load affects them equally. The starting candidate rotates. Turns are measured only
/// after a warm-up, because .NET recompiles hot code during its first seconds.
/// </summary>
internal static class Rounds
{
    // A candidate is warm when the total JIT time of all processes is less than this fraction of its running time.
    private const double MaxJitFraction = 0.05;

    // The runtime optimizes only after 100 ms without new code, so a shorter sample could end the warm-up too early.
    private static readonly TimeSpan MinSampleTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan JitPollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWarmUp = TimeSpan.FromSeconds(20);

    /// <summary>Runs one turn per round, and returns the results by candidate and round.</summary>
    public static Task<IReadOnlyList<T>[]> AlternateAsync<T>(this BenchmarkRun run, params Func<Task<T>>[] candidates) =>
        run.AlternateAsync(turnsInRound: 1, candidates);

    /// <summary>Runs multiple turns per round, and returns the results by candidate and turn.</summary>
    public static async Task<IReadOnlyList<T>[]> AlternateAsync<T>(this BenchmarkRun run, int turnsInRound, params Func<Task<T>>[] candidates)
    {
        await run.WarmUpAsync(MaxWarmUp, candidates);
        return await run.AlternateWithoutWarmUpAsync(turnsInRound, candidates);
    }

    /// <summary>Runs the rounds of candidates that are already warm, and returns the results by candidate and turn.</summary>
    public static async Task<IReadOnlyList<T>[]> AlternateWithoutWarmUpAsync<T>(this BenchmarkRun run, int turnsInRound, Func<Task<T>>[] candidates)
    {
        var results = candidates.Select(_ => new List<T>()).ToArray();
        for (var pass = 0; pass < run.Options.Rounds * turnsInRound; pass++)
        {
            for (var turn = 0; turn < candidates.Length; turn++)
            {
                var index = (pass + turn) % candidates.Length;
                var result = await TakeTurnAsync(candidates[index], run.Stop);
                results[index].Add(result);
            }
        }

        return results;
    }

    /// <summary>Runs unmeasured turns until the JIT compiler is nearly idle.</summary>
    public static async Task WarmUpAsync<T>(this BenchmarkRun run, TimeSpan maxDuration, Func<Task<T>>[] candidates)
    {
        var cold = new List<Func<Task<T>>>(candidates);
        var clock = new TurnClock(maxDuration);
        do
        {
            foreach (var candidate in cold.ToArray())
            {
                if (await IsWarmAfterTurnsAsync(run, candidate))
                    cold.Remove(candidate);
                else
                    await WaitForIdleJitAsync(run, clock);
            }
        }
        while (cold.Count > 0 && clock.IsRunning);

        if (cold.Count > 0)
            await Console.Error.WriteLineAsync($"  In the next case, the JIT compiler was still busy after {maxDuration.TotalSeconds} s.");
    }

    private static async Task<bool> IsWarmAfterTurnsAsync<T>(BenchmarkRun run, Func<Task<T>> candidate)
    {
        var compilationTimeBefore = await run.ReadCompilationTimeAsync();
        var startedAt = Stopwatch.GetTimestamp();
        do
        {
            await TakeTurnAsync(candidate, run.Stop);
            if (run.Options.Quick)
                return true;
        }
        while (Stopwatch.GetElapsedTime(startedAt) < MinSampleTime);

        var compilationTime = await run.ReadCompilationTimeAsync() - compilationTimeBefore;
        return compilationTime < Stopwatch.GetElapsedTime(startedAt) * MaxJitFraction;
    }

    // During a turn, the JIT compiler's background thread competes with the load for the cores. It empties its queue sooner in a pause.
    private static async Task WaitForIdleJitAsync(BenchmarkRun run, TurnClock clock)
    {
        while (clock.IsRunning)
        {
            var compilationTimeBefore = await run.ReadCompilationTimeAsync();
            await Task.Delay(JitPollInterval, run.Stop);
            var compilationTime = await run.ReadCompilationTimeAsync() - compilationTimeBefore;
            if (compilationTime < JitPollInterval * MaxJitFraction)
                return;
        }
    }

    private static Task<T> TakeTurnAsync<T>(Func<Task<T>> candidate, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        // Collect garbage first, so that no candidate pays for the previous one's allocations.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return candidate();
    }
}
