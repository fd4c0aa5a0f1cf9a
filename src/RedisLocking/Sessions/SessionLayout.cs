using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Sessions;

/// <summary>How a session and the leases of its mutexes are kept in Redis.</summary>
/// <param name="Id">The id of the session.</param>
/// <param name="Keys">The session's own key.</param>
/// <param name="LeaseTerms">The settings of the leases.</param>
/// <param name="HasSlots">Whether the server has hash slots.</param>
internal sealed record SessionLayout(string Id, LockKeys Keys, LeaseTerms LeaseTerms, bool HasSlots)
{
    // This TTL matters only if the session's process has crashed and no other process asks for the lock. A running
    // process renews each lock every third of it, to find out whether a single lock is missing. For 100,000 leases, this
    // takes one call every three seconds.
    private static readonly TimeSpan LeastLockTtl = TimeSpan.FromHours(1);

    /// <summary>The end of the lease ids.</summary>
    public string IdSuffix => HasSlots ? "" : SessionText.Suffix(Id);

    /// <summary>The key that the scripts check before they grant a lock. Null if they cannot.</summary>
    public RedisKey? CheckedKey => HasSlots ? default(RedisKey?) : Keys.Lock;

    /// <summary>The leases name the session, and last as long as its key.</summary>
    /// <remarks>When a lease is renewed, two thirds of its TTL are left. That must still cover the full TTL of the session.</remarks>
    public static SessionLayout WithoutSlots(string id, TimeSpan ttl, KeySpace keys) =>
        new(id, keys.OfSession(id), new LeaseTerms(LeastLockTtl + (1.5 * ttl), MaxHold: null, Session: id), HasSlots: false);

    /// <summary>
    /// The leases are ordinary ones with the TTL of the session, and only their process ends them together. They must not name the
    /// session, because the scripts of all versions would look for its key, which is in another slot.
    /// </summary>
    public static SessionLayout WithSlots(string id, TimeSpan ttl, KeySpace keys) =>
        new(id, keys.OfSessionInSlot("session:" + id), new LeaseTerms(ttl, MaxHold: null), HasSlots: true);
}
