namespace RedisLocking.Leases;

/// <summary>Adds actions to the delegate field of an <see cref="ILifetimeOwner"/>. The field is null for most instances.</summary>
internal static class LifetimeCallbacks
{
    public static void Add(ref Action? field, Action action)
    {
        while (true)
        {
            var previous = Volatile.Read(ref field);
            var observed = Interlocked.CompareExchange(ref field, previous + action, previous);
            if (observed == previous)
                return;
        }
    }
}
