using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// A script that serves many locks in one call, and the layout of its KEYS and ARGV. KEYS are the token counter, the locks,
/// their queues, the values of their leaders, and the session. ARGV are the common arguments, and then the lease ids.
/// </summary>
/// <param name="Script">The script. It returns signed big-endian numbers of 8 bytes: one for each lock, or a single one for all.
/// Two more bytes say how many tokens each lock has got, if these are fewer than wanted.</param>
/// <param name="TakesToken">Whether KEYS begins with the token counter.</param>
/// <param name="TakesQueue">Whether the queues follow the locks.</param>
/// <param name="Common">Fills in the common arguments.</param>
/// <param name="CommonCount">The number of common arguments.</param>
/// <param name="InBackground">Whether the calls run in the background, so that no caller waits for an answer.</param>
/// <param name="TakesLeader">Whether the keys of the leaders' values follow the locks and the queues.</param>
internal sealed record BatchedScript(RedisScript Script, bool TakesToken, bool TakesQueue, int CommonCount, Action<BatchedTerms, RedisValue[]> Common, bool InBackground = false, bool TakesLeader = false)
{
    /// <summary>
    /// The batch size if callers wait for the answer. Larger batches gain little, because the work of the script then costs
    /// more than the call, and Redis serves no other client in the meantime.
    /// </summary>
    public const int MostLocksAwaited = 64;

    /// <summary>The batch size in the background, where only the total cost matters. Redis is busy for a fifth of a millisecond.</summary>
    private const int MostLocksInBackground = 256;

    /// <summary>The answer for a lock that failed. Its error is returned only if it is called alone.</summary>
    public const long Error = -9007199254740992;

    /// <summary>The largest number of locks in one call.</summary>
    public int MostLocks => InBackground ? MostLocksInBackground : MostLocksAwaited;

    /// <summary>
    /// How many waiting calls are sent at once. In the background, two dispatches must carry all renewals that fall due in a round
    /// trip: those of 100,000 leases with a TTL of 30 s, for a round trip of up to 200 ms.
    /// </summary>
    public int CallsInDispatch => InBackground ? 4 * MostLocks : MostLocks;

    /// <summary>Whether calls with different TTLs can share a batch. The TTL of each then follows the lease ids.</summary>
    public bool TakesTtlOfEach { get; private init; }

    /// <summary>The session of all calls, if KEYS ends with one.</summary>
    public RedisKey? Session { get; init; }

    /// <summary>The layout of a script that renews leases.</summary>
    public static BatchedScript ForRenewals(RedisScript renew, bool takesLeader = false) =>
        new(renew, TakesToken: false, TakesQueue: false, CommonCount: 1, static (terms, arguments) => arguments[0] = terms.Milliseconds)
        {
            InBackground = true,
            TakesLeader = takesLeader,
            TakesTtlOfEach = true,
        };

    public int KeyCount(int locks) => (TakesToken ? 1 : 0) + (locks * (1 + (TakesQueue ? 1 : 0) + (TakesLeader ? 1 : 0))) + (Session is null ? 0 : 1);

    public int ArgumentCount(int locks) => CommonCount + locks;
}
