using System.Diagnostics;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Represents the result of retrying idempotent requests after an outage.</summary>
/// <param name="RanTwice">The number of requests whose handler ran more than once.</param>
/// <param name="Unresolved">The number of requests for which no retry succeeded, so a later retry might still run the handler again.</param>
internal sealed record DuplicateCheck(int RanTwice, int Unresolved)
{
    private const int Concurrency = 20;

    // Longer than the default TTL, because a request that didn't store its response can hold its key until the lease expires.
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(35);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Retries each of the specified requests whose handler has run, even if it succeeded, because its response might not be stored.</summary>
    public static async Task<DuplicateCheck> RunAsync(AppClient client, string route, IEnumerable<int> ids)
    {
        var runsBefore = await client.ReadRunCountsAsync(route);
        int[] started = [.. ids.Where(runsBefore.ContainsKey)];
        var resolved = 0;
        var clock = Stopwatch.StartNew();
        await Parallel.ForEachAsync(started, new ParallelOptions { MaxDegreeOfParallelism = Concurrency }, async (id, cancellationToken) =>
        {
            while (clock.Elapsed < RetryTimeout)
            {
                var succeeded = await client.PostAsync(route, id);
                if (succeeded)
                {
                    Interlocked.Increment(ref resolved);
                    return;
                }

                await Task.Delay(RetryInterval, cancellationToken);
            }
        });

        var runsAfter = await client.ReadRunCountsAsync(route);
        return new DuplicateCheck(runsAfter.Values.Count(runs => runs > 1), started.Length - resolved);
    }
}
