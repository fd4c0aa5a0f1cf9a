namespace RedisLocking.ContractTests;

/// <summary>Tracks the greatest value that concurrent workers have observed.</summary>
internal static class InterlockedMaximum
{
    /// <summary>Atomically sets <paramref name="maximum"/> to <paramref name="value"/> if that value is greater.</summary>
    public static void Update(ref long maximum, long value)
    {
        var current = Volatile.Read(ref maximum);
        while (current < value)
        {
            // If another worker has changed the maximum, the exchange has no effect, and the loop compares again.
            Interlocked.CompareExchange(ref maximum, value, current);
            current = Volatile.Read(ref maximum);
        }
    }
}
