namespace RedisLocking.Optimistic;

/// <summary>Represents a value with its version.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Value">The value.</param>
/// <param name="Version">
/// The version. Each transaction that changes the entry increments it by one. The first version is the revision at which the
/// entry was created, so a key never has the same version twice, even if the entry is deleted and created again or the
/// store is emptied. 0 means that there is no entry.
/// </param>
/// <param name="CreateRevision">The revision of the transaction that created the entry.</param>
/// <param name="ModifyRevision">
/// The revision of the transaction that last changed the entry. Each transaction that changes an entry gets the next
/// revision of its store, or of its hash slot in a Redis Cluster. Revisions always increase, even if the store is emptied or
/// restarted.
/// </param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed record Entry<T>(string Key, T Value, long Version, long CreateRevision, long ModifyRevision);
