using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Sessions;

/// <summary>Describes how a session and the leases of its mutexes are stored in Redis.</summary>
/// <param name="Id">The ID of the session.</param>
/// <param name="Keys">The keys of the session.</param>
/// <param name="LeaseTerms">The settings of the leases.</param>
/// <param name="HasSlots">Whether the server has hash slots.</param>
internal sealed record SessionLayout(string Id, LockKeys Keys, LeaseTerms LeaseTerms, bool HasSlots)
{
    // The minimum TTL of a lock in a session, on a server without hash slots. This TTL removes a lock that was never released, for example after a
    // crash, if no other process requests it. A running process renews each lock after a third of the TTL, which also detects a lock that is missing in
    // Redis. For 100,000 leases, that takes one call every three seconds.
    private static readonly TimeSpan MinLockTtl = TimeSpan.FromHours(1);

    /// <summary>Gets the suffix of the lease IDs.</summary>
    public string IdSuffix => HasSlots ? "" : SessionIds.GetLeaseIdSuffix(Id);

    /// <summary>Gets the session key that scripts check before they grant a lock, or null if the server has hash slots and they can't access it.</summary>
    public RedisKey? KeyToCheck => HasSlots ? default(RedisKey?) : Keys.Lock;

    /// <summary>
    /// Creates the layout for a server without hash slots. Each lease ID includes the session ID, and the leases are valid as long as the session's
    /// key exists.
    /// </summary>
    /// <remarks>
    /// When a lease is renewed, two thirds of its TTL remain. That must still cover the full TTL of the session, which is the reason for the factor 1.5.
    /// </remarks>
    public static SessionLayout WithoutSlots(string id, TimeSpan ttl, KeySpace keys) =>
        new(id, keys.ForSession(id), new LeaseTerms(MinLockTtl + (1.5 * ttl), MaxHold: null, Session: id), HasSlots: false);

    /// <summary>
    /// Creates the layout for a server with hash slots. The leases are regular leases with the session's TTL, and only the owning process knows that
    /// they belong to the session. Their IDs must not include the session ID, because the scripts of every library version would then try to read the
    /// session's key, which is in another slot.
    /// </summary>
    public static SessionLayout WithSlots(string id, TimeSpan ttl, KeySpace keys) =>
        new(id, keys.ForSessionInSlot("session:" + id), new LeaseTerms(ttl, MaxHold: null), HasSlots: true);
}
