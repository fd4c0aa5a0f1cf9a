using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Commands;

/// <summary>Rejects a TTL that is too short for renewals, because a single late reply would cause the lease to be lost.</summary>
internal static class ShortTtl
{
    private const int RoundTrips = 3;
    private const int Measured = 5;

    // Longer TTLs aren't checked. If three round trips take this long, an operation is about to exceed its default timeout anyway.
    private static readonly TimeSpan Unquestioned = TimeSpan.FromSeconds(5);

    /// <summary>Measures the round-trip time and validates the TTL, if the TTL is short enough for that to matter.</summary>
    /// <exception cref="FailedException">The TTL is shorter than three round trips.</exception>
    public static async Task RefuseAsync(ILockBackend backend, LockRequest request, TimeProvider clock)
    {
        if (request.Ttl >= Unquestioned)
            return;

        TimeSpan usual;
        try
        {
            usual = await MeasureAsync(backend, request.Name, clock).ConfigureAwait(false);
        }
        catch (LockUnavailableException) when (request.Wait != TimeSpan.Zero)
        {
            // The store is unavailable, so skip the check. The wait might outlast the outage.
            return;
        }

        if (request.Ttl < RoundTrips * usual)
        {
            throw FailedException.Usage(
                $"--ttl {DurationText.Format(request.Ttl)} is shorter than three round trips: "
                + $"one takes {DurationText.Rounded(usual)} (the median of {Measured}), "
                + $"so the TTL must be at least {DurationText.Rounded(RoundTrips * usual)}. 'redislock bench' recommends a TTL.");
        }
    }

    private static async Task<TimeSpan> MeasureAsync(ILockBackend backend, LockName name, TimeProvider clock)
    {
        // Discard two warm-up calls. The first opens the connection, and the second triggers JIT compilation.
        var times = new List<TimeSpan>();
        for (var call = -2; call < Measured; call++)
        {
            var began = clock.GetTimestamp();
            await backend.FindLockAsync(name, CancellationToken.None).ConfigureAwait(false);
            if (call >= 0)
                times.Add(clock.GetElapsedTime(began));
        }

        times.Sort();
        return times[Measured / 2];
    }
}
