namespace RedisLocking.Optimistic;

/// <summary>Represents an entry whose value hasn't been deserialized.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Value">The value as JSON in UTF-8.</param>
/// <param name="Version">See <see cref="Entry{T}.Version"/>.</param>
/// <param name="CreateRevision">See <see cref="Entry{T}.CreateRevision"/>.</param>
/// <param name="ModifyRevision">See <see cref="Entry{T}.ModifyRevision"/>.</param>
public sealed record StoredEntry(string Key, ReadOnlyMemory<byte> Value, long Version, long CreateRevision, long ModifyRevision);
