using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Describes a script that processes many locks in one call, and the layout of its KEYS and ARGV. KEYS contains the fencing token counter, the locks,
/// their queues, their leader values and the session. ARGV contains the common arguments, followed by the lease IDs.
/// </summary>
/// <param name="Script">
/// The script. It returns signed 8-byte big-endian integers, either one per lock or a single one for all locks. If fewer tokens were reserved than
/// requested, two additional bytes contain the number of tokens per lock.
/// </param>
/// <param name="TakesToken">Whether KEYS starts with the fencing token counter.</param>
/// <param name="TakesQueue">Whether the queues follow the locks.</param>
/// <param name="CommonArgumentCount">The number of common arguments, which apply to all locks in the batch.</param>
/// <param name="FillCommonArguments">Fills in the common arguments.</param>
/// <param name="RunsInBackground">Whether the calls run in the background, with no caller waiting for the reply.</param>
/// <param name="TakesLeader">Whether the keys of the leader values follow the locks and the queues.</param>
internal sealed record BatchedScript(
    ServerScript Script,
    bool TakesToken,
    bool TakesQueue,
    int CommonArgumentCount,
    Action<BatchedTerms, RedisValue[]> FillCommonArguments,
    bool RunsInBackground = false,
    bool TakesLeader = false)
{
    /// <summary>
    /// The maximum batch size if callers wait for the reply. Larger batches gain little, because the script's work then outweighs the cost of the
    /// call, and Redis serves no other client in the meantime.
    /// </summary>
    public const int MaxForegroundLocks = 64;

    /// <summary>The maximum batch size for background calls, where only the total cost matters. Such a batch keeps Redis busy for about 0.2 ms.</summary>
    private const int MaxBackgroundLocks = 256;

    /// <summary>
    /// The reply for a lock that failed: -2^53, the lower limit of exact integers in Lua. The script returns the actual error only if it's called for
    /// that lock alone.
    /// </summary>
    public const long ErrorReply = -9007199254740992;

    /// <summary>Gets the maximum number of locks in one script call.</summary>
    public int MaxLocksPerCall => RunsInBackground ? MaxBackgroundLocks : MaxForegroundLocks;

    /// <summary>
    /// Gets the maximum number of queued calls in one dispatch (the batches that are sent together). In the background, two dispatches must be able to
    /// carry all renewals that become due during a round trip. The limit is enough for 100,000 leases with a TTL of 30 s and a round trip of 200 ms.
    /// </summary>
    public int MaxCallsPerDispatch => RunsInBackground ? 4 * MaxLocksPerCall : MaxLocksPerCall;

    /// <summary>Gets a value indicating whether calls with different TTLs can share a batch. The individual TTLs then follow the lease IDs.</summary>
    public bool SupportsMixedTtls { get; private init; }

    /// <summary>Gets a value indicating whether a batch is sent again if its connection breaks. A duplicate or delayed call must be harmless.</summary>
    public bool IsResent { get; init; }

    /// <summary>
    /// Gets a value indicating whether calls bypass the <see cref="BatchScheduler"/> during an outage, in which waiting acquisitions occupy all of its
    /// dispatches.
    /// </summary>
    public bool SkipsQueueDuringOutage { get; init; }

    /// <summary>Gets a value indicating whether a queued call that is no longer needed is removed without a callback, instead of being sent.</summary>
    public bool DiscardsUnneededCalls { get; init; }

    /// <summary>Gets the key of the session that all calls belong to, which is the last element of KEYS, or null if there's no session.</summary>
    public RedisKey? Session { get; init; }

    /// <summary>Creates the description of a script that renews leases.</summary>
    public static BatchedScript ForRenewals(ServerScript renew, bool takesLeader = false) =>
        new(renew, TakesToken: false, TakesQueue: false, CommonArgumentCount: 1, static (terms, arguments) => arguments[0] = terms.TtlMilliseconds)
        {
            RunsInBackground = true,
            TakesLeader = takesLeader,
            SupportsMixedTtls = true,
        };

    public int GetKeyCount(int lockCount)
    {
        var keysPerLock = 1 + (TakesQueue ? 1 : 0) + (TakesLeader ? 1 : 0);
        var sharedKeys = (TakesToken ? 1 : 0) + (Session is null ? 0 : 1);
        return sharedKeys + (lockCount * keysPerLock);
    }

    public int GetArgumentCount(int lockCount) => CommonArgumentCount + lockCount;
}
