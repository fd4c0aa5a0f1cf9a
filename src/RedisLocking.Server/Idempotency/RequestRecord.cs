using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Idempotency;

/// <summary>
/// Reads and writes the encrypted idempotency record of one lock request. A request can also have a <em>mark</em>, which is a separate, much smaller entry
/// that indicates only that the request is finished or was withdrawn.
/// </summary>
/// <remarks>
/// If the store is unavailable, the <c>Try</c> methods return the exception instead of throwing it, and they return null on success. Methods with an
/// <c>unavailableMessage</c> parameter throw a <see cref="LockUnavailableException"/> with that message.
/// </remarks>
/// <param name="records">The store of the idempotency records.</param>
/// <param name="key">The idempotency key of the request.</param>
/// <param name="name">The name of the lock, for exceptions and log messages.</param>
/// <param name="startValue">The content of the record until the request has an outcome.</param>
internal sealed class RequestRecord(IIdempotencyRecords records, IdempotencyKey key, LockName name, byte[] startValue)
{
    private readonly RecordEntry _entry = new(key.StorageKey, key.Encrypt(startValue));

    /// <summary>Gets the outcome that <see cref="TryFinishAsync"/> has sent. If that call failed, the outcome might not be in the store.</summary>
    public StoredOutcome Outcome => StoredOutcome.Create(key.StorageKey, _entry.Outcome ?? throw new InvalidOperationException("The request has no outcome."));

    /// <summary>Records the start of the request, unless a request with the same key has already started.</summary>
    /// <returns>Whether the request is a duplicate, and the existing record, which is null if it's empty or unreadable.</returns>
    public async Task<(bool IsDuplicate, T? Previous)> BeginAsync<T>(
        JsonTypeInfo<T> json, TimeSpan ttl, string unavailableMessage, CancellationToken cancellationToken)
        where T : class
    {
        var stored = await ThrowIfUnavailableAsync(records.BeginAsync(_entry, ttl, cancellationToken), unavailableMessage);
        return stored is null ? (false, null) : (true, DecodeOrNull(stored, json));
    }

    /// <summary>Reads the record.</summary>
    /// <returns>The record, or null if it doesn't exist or is unreadable.</returns>
    public async Task<T?> FindAsync<T>(JsonTypeInfo<T> json, string unavailableMessage, CancellationToken cancellationToken)
        where T : class
    {
        var stored = await ThrowIfUnavailableAsync(records.FindAsync(key.StorageKey, cancellationToken), unavailableMessage);
        return stored is null ? null : DecodeOrNull(stored, json);
    }

    public Task<bool> IsMarkedAsync(string unavailableMessage, CancellationToken cancellationToken) =>
        ThrowIfUnavailableAsync(records.IsMarkedAsync(key.StorageKey, cancellationToken), unavailableMessage);

    /// <summary>Writes the mark of the request. Returns the exception if the store is unavailable.</summary>
    public Task<Exception?> TryMarkAsync(CancellationToken cancellationToken) =>
        CatchUnavailableAsync(records.MarkAsync(key.StorageKey, RecordTimes.Retention, cancellationToken));

    public Task<Exception?> TryFinishAsync<T>(T outcome, JsonTypeInfo<T> json, TimeSpan ttl)
    {
        var encrypted = key.Encrypt(JsonSerializer.SerializeToUtf8Bytes(outcome, json));
        return CatchUnavailableAsync(records.FinishAsync(_entry, encrypted, ttl));
    }

    /// <summary>
    /// Removes the record, and retries in the background if the store is unavailable. Until then, a duplicate request sees this one as in progress.
    /// </summary>
    /// <param name="cleanups">Retries the removal.</param>
    /// <param name="ttl">The time after which the record has expired.</param>
    public Task RemoveAsync(Cleanups cleanups, TimeSpan ttl) =>
        cleanups.RunForRecordAsync($"The removal of the record of a request for lock '{name}'", ttl, () => records.RemoveAsync(_entry));

    /// <summary>Determines conclusively whether a failed <see cref="TryFinishAsync"/> wrote the outcome. If it didn't, the record is removed.</summary>
    public async Task<bool> ConfirmOutcomeAsync()
    {
        await records.RemoveIfUnfinishedAsync(_entry);
        var stored = await records.FindAsync(key.StorageKey, CancellationToken.None);
        return stored is not null && stored.AsSpan().SequenceEqual(_entry.Outcome);
    }

    private T? DecodeOrNull<T>(byte[] stored, JsonTypeInfo<T> json)
        where T : class
    {
        try
        {
            var plaintext = key.Decrypt(stored);
            return plaintext.Length > 0 ? JsonSerializer.Deserialize(plaintext, json) : null;
        }
        catch (Exception failure) when (failure is CryptographicException or JsonException)
        {
            return null;
        }
    }

    private async Task<T> ThrowIfUnavailableAsync<T>(Task<T> call, string unavailableMessage)
    {
        var failure = await CatchUnavailableAsync(call);
        if (failure is not null)
            throw new LockUnavailableException(name, unavailableMessage, failure);
        return await call;
    }

    private static async Task<Exception?> CatchUnavailableAsync(Task call)
    {
        try
        {
            await call;
            return null;
        }
        catch (Exception failure) when (StoreConnection.IsUnavailable(failure))
        {
            return failure;
        }
    }
}
