namespace RedisLocking.Benchmarks.Participants;

/// <summary>Fails the run if a lock is unexpectedly held or free, because the results would be invalid.</summary>
internal static class Expectation
{
    public static void Check(bool wasAcquired, bool isExpectedToBeFree, string name)
    {
        if (wasAcquired != isExpectedToBeFree)
            throw new InvalidOperationException(isExpectedToBeFree ? $"{name} was unexpectedly held." : $"{name} was acquired while it was held.");
    }
}
