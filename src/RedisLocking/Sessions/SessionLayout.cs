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
    // This TTL matters only if the session's process has crashed and no other process requests the lock. A running process renews each lock after a
    // third of the TTL, to detect a single missing lock. For 100,000 leases, that takes one call every three seconds.
    private static readonly TimeSpan MinLockTtl = TimeSpan.FromHours(1);

    /// <summary>Gets the suffix of the lease IDs.</summary>
    public string IdSuffix => HasSlots ? "" : SessionText.GetLeaseIdSuffix(Id);

    /// <summary>Gets the key that scripts check before they grant a lock, or null if they can't access it.</summary>
    public RedisKey? KeyToCheck => HasSlots ? default(RedisKey?) : Keys.Lock;

    /// <summary>Creates a layout in which the lease IDs refer to the session, and the leases are valid as long as its key exists.</summary>
    /// <remarks>
    /// When a lease is renewed, two thirds of its TTL remain. That must still cover the full TTL of the session, which is the reason for the factor 1.5.
    /// </remarks>
    public static SessionLayout WithoutSlots(string id, TimeSpan ttl, KeySpace keys) =>
        new(id, keys.ForSession(id), new LeaseTerms(MinLockTtl + (1.5 * ttl), MaxHold: null, Session: id), HasSlots: false);

    /// <summary>
    /// Creates a layout in which the leases are regular leases with the session's TTL, and only their process ties them together. Their IDs must not
    /// refer to the session, because the scripts of every version would then read its key, which is in another slot.
    /// </summary>
    public static SessionLayout WithSlots(string id, TimeSpan ttl, KeySpace keys) =>
        new(id, keys.ForSessionInSlot("session:" + id), new LeaseTerms(ttl, MaxHold: null), HasSlots: true);
}
