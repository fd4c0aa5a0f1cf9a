namespace RedisLocking.Waiting;

/// <summary>The times of the queue protocol. They must be the same in all processes that share a Redis.</summary>
internal static class WaitTimes
{
    /// <summary>The claim: how long a lock that was handed off is kept until its new holder extends it.</summary>
    public static readonly TimeSpan Claim = TimeSpan.FromSeconds(1);

    /// <summary>The interval at which a waiter asks while it cannot rely on messages. It is a quarter of the claim, so that one late answer costs no grant.</summary>
    public static readonly TimeSpan AskEvery = Claim / 4;

    /// <summary>How long a queue outlives its last ask, if all waiting processes have gone.</summary>
    public static readonly TimeSpan QueueTtl = TimeSpan.FromSeconds(30);

    /// <summary>How long a process that has just released a lock on a quorum lets other processes ask first.</summary>
    public static readonly TimeSpan Yield = TimeSpan.FromMilliseconds(6);

    /// <summary>
    /// How long a waiter is quiet at most while messages arrive. Only a lock that was deleted, or a connection that fell silent, costs
    /// this time. It grows with the waiters of the process, up to half of <see cref="QueueTtl"/>.
    /// </summary>
    public static TimeSpan LongestPause(int waiters) => TimeSpan.FromMilliseconds(5000 + Math.Min(waiters, 10_000));
}
