using System.Runtime.CompilerServices;

namespace RedisLocking.Optimistic;

/// <summary>Provides extension methods that read and change single entries and batches.</summary>
public static class VersionedStoreExtensions
{
    /// <summary>Gets the current entry, or null if it does not exist.</summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    public static async ValueTask<Entry<T>?> GetAsync<T>(this IVersionedStore store, string key, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        var entry = await GetStoredAsync(store, key, cancellationToken).ConfigureAwait(false);
        return JsonValues.ReadOrNull<T>(entry, store.SerializerOptions);
    }

    /// <summary>
    /// Gets an entry and verifies that it's in the expected state, so that a conflict is detected when reading instead of at a later write.
    /// </summary>
    /// <returns>The entry, or null if none is expected.</returns>
    /// <exception cref="VersionConflictException">The entry is not in the expected state.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    [OverloadResolutionPriority(-1)]
    public static async ValueTask<Entry<T>?> GetAsync<T>(
        this IVersionedStore store, string key, Expected expected, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        var entry = await GetStoredAsync(store, key, cancellationToken).ConfigureAwait(false);
        if (!expected.IsMetBy(entry))
            throw new VersionConflictException([new VersionConflict(key, expected, entry)]);
        return JsonValues.ReadOrNull<T>(entry, store.SerializerOptions);
    }

    /// <summary>Gets the value of an entry. Returns the type's default if there is none.</summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    public static async ValueTask<T?> GetValueAsync<T>(this IVersionedStore store, string key, CancellationToken cancellationToken = default)
    {
        var entry = await store.GetAsync<T>(key, cancellationToken).ConfigureAwait(false);
        return entry is null ? default : entry.Value;
    }

    /// <summary>Atomically gets multiple entries, in the order of the keys. Entries that do not exist are null.</summary>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    public static async ValueTask<IReadOnlyList<Entry<T>?>> GetAllAsync<T>(
        this IVersionedStore store, IEnumerable<string> keys, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(keys);
        var gets = keys.Select(Operation.Get).ToList();
        if (gets.Count == 0)
            return [];
        var reply = await store.ExecuteAsync(new TransactionRequest([], gets, []), cancellationToken).ConfigureAwait(false);
        return [.. reply.Replies.Select(result => JsonValues.ReadOrNull<T>(result.Entry, store.SerializerOptions))];
    }

    /// <summary>
    /// Writes a value. If its type has a property with <see cref="VersionAttribute"/>, the entry must still have the version in that
    /// property (where 0 means that the entry must not exist). Otherwise any existing entry is overwritten.
    /// </summary>
    /// <returns>The new entry.</returns>
    /// <exception cref="VersionConflictException">The entry has a different version.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON.</exception>
    public static ValueTask<Entry<T>> PutAsync<T>(this IVersionedStore store, string key, T value, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        return store.PutAsync(key, value, JsonValues.GetExpected(value, store.SerializerOptions) ?? Expected.Any, cancellationToken);
    }

    /// <summary>Writes a value if the entry has the expected state: a version, <see cref="Expected.Absent"/> or <see cref="Expected.Present"/>.</summary>
    /// <remarks>The expected state replaces the version in the value's <see cref="VersionAttribute"/> property, which isn't checked.</remarks>
    /// <returns>The new entry.</returns>
    /// <exception cref="VersionConflictException">The entry is not in the expected state. The exception contains the current entry.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">The value is larger than 1 MB as JSON.</exception>
    public static async ValueTask<Entry<T>> PutAsync<T>(
        this IVersionedStore store, string key, T value, Expected expected, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        var put = Operation.Put(key, JsonValues.Write(EntryKey.Validate(key), value, store.SerializerOptions));
        var reply = await ChangeAsync(store, put, expected, cancellationToken).ConfigureAwait(false);
        return JsonValues.ToEntry(reply.Entry!, value, store.SerializerOptions);
    }

    /// <summary>Deletes an entry, regardless of its version.</summary>
    /// <returns><see langword="true"/> if the entry existed; otherwise, <see langword="false"/>.</returns>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    public static ValueTask<bool> DeleteAsync(this IVersionedStore store, string key, CancellationToken cancellationToken = default) =>
        store.DeleteAsync(key, Expected.Any, cancellationToken);

    /// <summary>Deletes an entry if it has the expected state: a version, or <see cref="Expected.Present"/>.</summary>
    /// <returns><see langword="true"/> if the entry existed; otherwise, <see langword="false"/>.</returns>
    /// <exception cref="VersionConflictException">The entry is not in the expected state. The exception contains the current entry.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    public static async ValueTask<bool> DeleteAsync(this IVersionedStore store, string key, Expected expected, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        var reply = await ChangeAsync(store, Operation.Delete(key), expected, cancellationToken).ConfigureAwait(false);
        return reply.DeletedVersion != 0;
    }

    /// <summary>Makes up to 1,000 changes, each with the state that its entry must have. Either all changes are made, or none.</summary>
    /// <returns>The new versions of the entries in the order of the changes, with 0 for each deleted entry.</returns>
    /// <exception cref="VersionConflictException">At least one entry is not in the expected state. The exception lists all such entries.</exception>
    /// <exception cref="StoreUnavailableException">The store did not respond.</exception>
    /// <exception cref="ArgumentException">A key occurs twice, a value is too large, or there are more than 1,000 changes.</exception>
    public static async ValueTask<IReadOnlyList<long>> ChangeAllAsync(
        this IVersionedStore store, IReadOnlyList<EntryChange> changes, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentNullException.ThrowIfNull(changes);
        var duplicate = changes.GroupBy(change => change.Key, StringComparer.Ordinal).FirstOrDefault(group => group.Count() > 1);
        if (duplicate is not null)
        {
            throw new ArgumentException(
                $"The key '{duplicate.Key}' occurs {duplicate.Count()} times; a batch can change each entry only once.", nameof(changes));
        }

        if (changes.Count == 0)
            return [];

        var batch = new ChangeBatch(changes, store.SerializerOptions);
        var request = new TransactionRequest([.. batch.GetComparisons()], then: [.. batch.GetWrites()], otherwise: [.. batch.GetReads()]);
        var reply = await store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        if (!reply.Succeeded)
            throw new VersionConflictException([.. batch.FindConflicts(reply.Replies)]);

        batch.SetVersions(reply.Replies);
        return [.. reply.Replies.Select(result => result.Entry?.Version ?? 0)];
    }

    private static async ValueTask<StoredEntry?> GetStoredAsync(IVersionedStore store, string key, CancellationToken cancellationToken)
    {
        var request = new TransactionRequest([], [Operation.Get(key)], []);
        var reply = await store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        return reply.Replies[0].Entry;
    }

    /// <summary>Executes a put or a delete if the entry has the expected state.</summary>
    /// <exception cref="VersionConflictException">The entry is not in the expected state.</exception>
    internal static async ValueTask<OperationReply> ChangeAsync(IVersionedStore store, Operation change, Expected expected, CancellationToken cancellationToken)
    {
        var request = expected.ToComparison(change.Key) is { } comparison
            ? new TransactionRequest([comparison], [change], [Operation.Get(change.Key)])
            : new TransactionRequest([], [change], []);
        var reply = await store.ExecuteAsync(request, cancellationToken).ConfigureAwait(false);
        if (!reply.Succeeded)
            throw new VersionConflictException([new VersionConflict(change.Key, expected, reply.Replies[0].Entry)]);
        return reply.Replies[0];
    }
}
