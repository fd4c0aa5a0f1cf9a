using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Idempotency;

/// <summary>
/// The encrypted record of one request for a lock. If the store is unavailable, a method that begins with <c>Try</c> returns the
/// failure. The others throw a <see cref="LockUnavailableException"/> with the message <c>ifUnavailable</c>.
/// </summary>
/// <param name="records">The store.</param>
/// <param name="key">The key of the request.</param>
/// <param name="name">The lock.</param>
/// <param name="begun">What the record contains until the request has an outcome.</param>
internal sealed class RequestRecord(IIdempotencyRecords records, IdempotencyKey key, LockName name, byte[] begun)
{
    private readonly RequestNote _note = new(key.Place, key.Encrypt(begun));

    /// <summary>What <see cref="TryFinishAsync"/> has written.</summary>
    public StoredOutcome Outcome => StoredOutcome.Of(key.Place, _note.Outcome ?? throw new InvalidOperationException("The request has no outcome."));

    /// <summary>Records that the request begins, unless one with the same key has begun.</summary>
    /// <returns>Whether one has, and its record. The record is null if it is empty or cannot be read.</returns>
    public async Task<(bool IsRepeated, T? Earlier)> BeginAsync<T>(JsonTypeInfo<T> json, TimeSpan lasts, string ifUnavailable, CancellationToken cancellationToken)
        where T : class =>
        await RequireAsync(records.BeginAsync(_note, lasts, cancellationToken), ifUnavailable) is { } noted ? (true, Read(noted, json)) : (false, null);

    /// <returns>Null if there is no record, or if it cannot be read.</returns>
    public async Task<T?> FindAsync<T>(JsonTypeInfo<T> json, string ifUnavailable, CancellationToken cancellationToken)
        where T : class =>
        await RequireAsync(records.FindAsync(key.Place, cancellationToken), ifUnavailable) is { } noted ? Read(noted, json) : null;

    public Task<bool> IsMarkedAsync(string ifUnavailable, CancellationToken cancellationToken) =>
        RequireAsync(records.IsMarkedAsync(key.Place, cancellationToken), ifUnavailable);

    /// <summary>Marks the request as over. The result is the failure, if the store is unavailable.</summary>
    public Task<Exception?> TryMarkAsync(CancellationToken cancellationToken) =>
        TryAsync(records.MarkAsync(key.Place, RecordTimes.Remembered, cancellationToken));

    public async Task<bool> ExistsAsync(string ifUnavailable, CancellationToken cancellationToken) =>
        await RequireAsync(records.FindAsync(key.Place, cancellationToken), ifUnavailable) is not null;

    public Task<Exception?> TryBeginAsync(TimeSpan lasts, CancellationToken cancellationToken) => TryAsync(records.BeginAsync(_note, lasts, cancellationToken));

    public Task<Exception?> TryFinishAsync<T>(T outcome, JsonTypeInfo<T> json, TimeSpan lasts) =>
        TryAsync(records.FinishAsync(_note, key.Encrypt(JsonSerializer.SerializeToUtf8Bytes(outcome, json)), lasts));

    /// <summary>Removes the record, now or when the store answers again. Until then, a repeated request finds the first one in progress.</summary>
    /// <param name="cleanups">Repeats the removal.</param>
    /// <param name="lasts">After this time, the record has expired.</param>
    public Task ForgetAsync(Cleanups cleanups, TimeSpan lasts) =>
        cleanups.RunForRecordAsync($"The removal of the record of a request for lock '{name}'", lasts, () => records.ForgetAsync(_note));

    /// <summary>Decides for good whether <see cref="TryFinishAsync"/> has written the outcome although it failed. If not, the record is removed.</summary>
    public async Task<bool> HasFinishedAfterAllAsync()
    {
        await records.CloseAsync(_note);
        return await records.FindAsync(key.Place, CancellationToken.None) is { } found && found.AsSpan().SequenceEqual(_note.Outcome);
    }

    private T? Read<T>(byte[] noted, JsonTypeInfo<T> json)
        where T : class
    {
        try
        {
            return key.Decrypt(noted) is { Length: > 0 } text ? JsonSerializer.Deserialize(text, json) : null;
        }
        catch (Exception failure) when (failure is CryptographicException or JsonException)
        {
            return null;
        }
    }

    private async Task<T> RequireAsync<T>(Task<T> call, string ifUnavailable) =>
        await TryAsync(call) is { } failure ? throw new LockUnavailableException(name, ifUnavailable, failure) : await call;

    private static async Task<Exception?> TryAsync(Task call)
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
