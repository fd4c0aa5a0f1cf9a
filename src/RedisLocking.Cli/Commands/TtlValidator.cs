using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Commands;

/// <summary>Rejects a TTL that is too short for renewals, because a single late reply would cause the lease to be lost.</summary>
internal static class TtlValidator
{
    private const int MinRoundTrips = 3;
    private const int SampleCount = 5;

    // The first call opens the connection, and the second triggers JIT compilation.
    private const int WarmUpCount = 2;

    // Longer TTLs aren't checked. If three round trips take this long, an operation is about to exceed its default timeout anyway.
    private static readonly TimeSpan MinUncheckedTtl = TimeSpan.FromSeconds(5);

    /// <summary>Measures the round-trip time and validates the TTL, if the TTL is short enough for that to matter.</summary>
    /// <exception cref="CommandException">The TTL is shorter than three round trips.</exception>
    public static async Task ValidateAsync(ILockBackend backend, LockRequest request, TimeProvider clock)
    {
        if (request.Ttl >= MinUncheckedTtl)
            return;

        TimeSpan median;
        try
        {
            median = await MeasureAsync(backend, request.Name, clock).ConfigureAwait(false);
        }
        catch (LockUnavailableException) when (request.Wait != TimeSpan.Zero)
        {
            // The store is unavailable, so skip the check. The wait might outlast the outage.
            return;
        }

        if (request.Ttl < MinRoundTrips * median)
        {
            throw CommandException.Usage(
                $"--ttl {DurationText.Format(request.Ttl)} is shorter than three round trips: "
                + $"one takes {DurationText.FormatRounded(median)} (the median of {SampleCount}), "
                + $"so the TTL must be at least {DurationText.FormatRounded(MinRoundTrips * median)}. 'redislock bench' recommends a TTL.");
        }
    }

    private static async Task<TimeSpan> MeasureAsync(ILockBackend backend, LockName name, TimeProvider clock)
    {
        var times = new List<TimeSpan>();
        for (var call = 0; call < WarmUpCount + SampleCount; call++)
        {
            var startedAt = clock.GetTimestamp();
            await backend.FindLockAsync(name, CancellationToken.None).ConfigureAwait(false);
            if (call >= WarmUpCount)
                times.Add(clock.GetElapsedTime(startedAt));
        }

        times.Sort();
        return times[SampleCount / 2];
    }
}
