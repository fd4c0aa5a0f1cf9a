using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Describes a kind of store call. Calls of the same kind can share a batch.</summary>
/// <param name="script">The script that executes them.</param>
/// <param name="hasRevision">Whether the second key of the script is the revision.</param>
/// <param name="writes">Whether the calls can change data. Read-only and idempotent calls have no record for deduplication.</param>
/// <param name="maxCalls">
/// The maximum number of calls in a batch. With 32 calls, the cost of sending is small compared with the work. A larger batch would block
/// Redis for too long.
/// </param>
internal sealed class CallKind(RedisScript script, bool hasRevision, bool writes, int maxCalls = 32)
{
    public RedisScript Script => script;

    public bool HasRevision => hasRevision;

    public bool Writes => writes;

    public int MaxCalls => maxCalls;
}
