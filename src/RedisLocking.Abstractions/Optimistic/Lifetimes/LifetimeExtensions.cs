namespace RedisLocking.Optimistic;

/// <summary>Provides extension methods that write entries that expire automatically.</summary>
public static class LifetimeExtensions
{
    /// <summary>
    /// Writes a value that expires automatically. If its type has a property with <see cref="VersionAttribute"/>, the entry must still have
    /// the version in that property, where 0 means that it must not exist. Otherwise, any existing entry is overwritten.
    /// </summary>
    /// <inheritdoc cref="PutAsync{T}(IVersionedStore, string, T, Expected, Lifetime, CancellationToken)"/>
    public static ValueTask<Entry<T>> PutAsync<T>(
        this IVersionedStore store, string key, T value, Lifetime lifetime, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.PutAsync(key, value, JsonValues.GetExpected(value, store.SerializerOptions) ?? Expected.Any, lifetime, cancellationToken);
    }

    /// <summary>
    /// Writes a value that expires automatically, if the entry has the expected state: a version, <see cref="Expected.Absent"/> or
    /// <see cref="Expected.Present"/>.
    /// </summary>
    /// <returns>The new entry.</returns>
    /// <exception cref="VersionConflictException">The entry is not in the expected state. The exception contains the current entry.</exception>
    /// <exception cref="LockLostException">The lease or session is no longer valid. Nothing was written.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON, or entries of this store can't be bound to the lease.</exception>
    public static async ValueTask<Entry<T>> PutAsync<T>(
        this IVersionedStore store, string key, T value, Expected expected, Lifetime lifetime, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(lifetime);
        var json = JsonValues.Write(EntryKey.Validate(key), value, store.SerializerOptions);
        var put = Operation.Put(key, json, expectedVersion: null, lifetime);
        var reply = await VersionedStoreExtensions.ChangeAsync(store, put, expected, cancellationToken).ConfigureAwait(false);
        return JsonValues.ToEntry(reply.Entry!, value, store.SerializerOptions);
    }
}
