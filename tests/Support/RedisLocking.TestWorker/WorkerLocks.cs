using System.Globalization;

namespace RedisLocking.TestWorker;

/// <summary>Creates a lock from the name of its type: mutex, read, write, or semaphore:N.</summary>
internal static class WorkerLocks
{
    public static IDistributedLock Create(ILockProvider locks, string kind, string name, TimeSpan ttl) =>
        Create(locks, kind, name, new LeaseOptions { Ttl = ttl });

    public static IDistributedLock Create(ILockProvider locks, string kind, string name, LeaseOptions options) => kind.Split(':') switch
    {
        ["mutex"] => locks.Mutex(name, options),
        ["read"] => locks.ReadLock(name, options),
        ["write"] => locks.WriteLock(name, options),
        ["semaphore", var permits] => locks.Semaphore(name, int.Parse(permits, CultureInfo.InvariantCulture), options),
        _ => throw new InvalidOperationException($"'{kind}' is not a valid lock type."),
    };
}
