using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Describes a kind of store call. Calls of the same kind can share a batch.</summary>
/// <param name="script">The script that executes them.</param>
/// <param name="hasRevision">Whether the script expects the key of the store's revision as its second key.</param>
/// <param name="writes">
/// Whether the calls must be deduplicated with a record in Redis (see <c>record.lua</c>). False for calls that can safely run twice: reads, and
/// idempotent writes such as the steps of an index build.
/// </param>
/// <param name="maxCalls">
/// The maximum number of calls in a batch. With 32 calls, the cost of sending is small compared with the work. A larger batch would block
/// Redis for too long.
/// </param>
internal sealed class CallKind(ServerScript script, bool hasRevision, bool writes, int maxCalls = 32)
{
    public ServerScript Script => script;

    public bool HasRevision => hasRevision;

    public bool Writes => writes;

    public int MaxCalls => maxCalls;
}
