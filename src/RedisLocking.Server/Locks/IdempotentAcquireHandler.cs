using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>Prevents a retry of an acquire request from acquiring a second lease, by recording the request under its idempotency key.</summary>
/// <remarks>
/// <para>
/// The first request with a key writes a <em>start record</em>. If the request acquires the lock, its response replaces the start record and is replayed
/// for retries. After any other outcome, the record is removed, so a retry is treated as a new request. If the service instance crashes, the start record
/// remains for as long as the request could have taken, and the unused lease expires.
/// </para>
/// <para>
/// A key can also have a <em>mark</em>, which is a small, separate entry. It indicates that the key's lease is no longer valid, or that the client withdrew
/// (canceled) the request. A request that arrives while its key has a mark doesn't acquire a lock.
/// </para>
/// <para>
/// If the call that stores the response fails, the handler checks whether the response was stored anyway, as soon as the store responds. If it was, the
/// lease remains held unless the key has a mark. If it wasn't, the lease is released, because a retry would otherwise wait for its own lock. The request
/// fails unless the first check finds the stored response.
/// </para>
/// </remarks>
internal sealed class IdempotentAcquireHandler(
    IIdempotencyRecords records, RecordCompactor compactor, ILockProvider locks, UnusedLeaseReleaser unusedLeases, Cleanups cleanups)
{
    /// <summary>The maximum time that a request takes in addition to its wait.</summary>
    private static readonly TimeSpan ProcessingAllowance = TimeSpan.FromSeconds(30);

    /// <summary>A placeholder lock name for the exceptions that are thrown during a withdrawal, because a withdrawal doesn't specify a lock.</summary>
    private static readonly LockName AnyLock = new("*");

    /// <summary>Processes the request, or replays the response to the first request with the same key.</summary>
    /// <param name="key">The idempotency key.</param>
    /// <param name="name">The lock.</param>
    /// <param name="parameters">The other parameters of the request, which must be the same in a retry.</param>
    /// <param name="context">The request.</param>
    /// <param name="acquire">Acquires the lock.</param>
    public async Task<IResult> ServeAsync(
        IdempotencyKey key, LockName name, AcquireParameters parameters, HttpContext context, Func<Task<AcquireResult>> acquire)
    {
        var maxRequestDuration = parameters.Wait + ProcessingAllowance;
        var fingerprint = GetFingerprint(name, parameters.GetFingerprintText());
        var json = IdempotencyJson.Default.Record;
        var startValue = JsonSerializer.SerializeToUtf8Bytes(new Record(fingerprint, Granted: null), json);
        var record = new RequestRecord(records, key, name, startValue);
        var unavailableMessage = $"Lock '{name}' was not requested, because the {IdempotencyKey.Header} could not be recorded.";
        var (isDuplicate, previous) = await record.BeginAsync(json, maxRequestDuration, unavailableMessage, context.RequestAborted);
        if (previous is not null)
            return await ReplayAsync(record, previous, fingerprint, unavailableMessage, context);
        if (isDuplicate)
        {
            var message = $"The record of this {IdempotencyKey.Header} cannot be read. Retry with a new key.";
            throw new ProblemException(StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, message);
        }

        LeaseAnswer? acquired = null;
        try
        {
            // Read the mark after the record, because the mark is written before the record expires.
            var isMarked = await record.IsMarkedAsync(unavailableMessage, context.RequestAborted);
            if (isMarked)
                return ServiceProblems.RequestFinished();

            var result = await acquire();
            acquired = result.Lease;
            if (acquired is null)
                return result.Response;

            var isHeld = await RecordAcquisitionAsync(record, name, parameters, fingerprint, acquired);
            return isHeld ? result.Response : ServiceProblems.RequestFinished();
        }
        finally
        {
            if (acquired is null)
                await record.RemoveAsync(cleanups, maxRequestDuration);
        }
    }

    /// <summary>Replays the response to a previous request with the same key, without writing to the store.</summary>
    /// <returns>Null if there's no readable record, or if the store is unavailable.</returns>
    public async Task<IResult?> TryReplayAsync(IdempotencyKey key, LockName name, AcquireParameters parameters, HttpContext context)
    {
        var record = new RequestRecord(records, key, name, startValue: []);
        var unavailableMessage = $"Lock '{name}' was not requested, because the record of the {IdempotencyKey.Header} could not be read.";
        try
        {
            var previous = await record.FindAsync(IdempotencyJson.Default.Record, unavailableMessage, context.RequestAborted);
            if (previous is null)
                return null;
            return await ReplayAsync(record, previous, GetFingerprint(name, parameters.GetFingerprintText()), unavailableMessage, context);
        }
        catch (LockUnavailableException)
        {
            return null; // The caller rejects the request, and the client retries with the same key.
        }
    }

    /// <summary>Ensures that the request with this key neither holds nor acquires a lock, even if it hasn't arrived yet.</summary>
    /// <returns>204, or 409 if the request is still in progress, so the client must retry. 403 if the caller can't access the acquired lock.</returns>
    /// <remarks>The withdrawal writes the mark and then reads the record, and the request does the opposite, so at least one of them sees the other.</remarks>
    public async Task<IResult> WithdrawAsync(IdempotencyKey key, HttpContext context)
    {
        const string unavailableMessage = "It's unknown whether the lock request was withdrawn.";
        var record = new RequestRecord(records, key, AnyLock, startValue: []);

        // A withdrawal can release a lease, so it continues if the client disconnects.
        var failure = await record.TryMarkAsync(CancellationToken.None);
        if (failure is not null)
            throw new LockUnavailableException(AnyLock, unavailableMessage, failure);

        var found = await record.FindAsync(IdempotencyJson.Default.Record, unavailableMessage, CancellationToken.None);
        if (found is null)
            return TypedResults.NoContent();
        if (found.Granted is not { } acquired)
            return ServiceProblems.InProgress(context);
        if (!context.User.CanAccess(acquired.Name))
            return ServiceProblems.NameNotAllowed();
        await unusedLeases.ReleaseOrThrowAsync(acquired.Lease!);
        return TypedResults.NoContent();
    }

    /// <summary>Replaces the start record with the acquired lease, so that a retry receives it.</summary>
    /// <returns><see langword="false"/> if the request was withdrawn during its wait. The lease is then released.</returns>
    /// <exception cref="LockUnavailableException">The lease couldn't be recorded.</exception>
    private async Task<bool> RecordAcquisitionAsync(RequestRecord record, LockName name, AcquireParameters parameters, string fingerprint, LeaseAnswer acquired)
    {
        var ttl = Max(RecordTimes.Retention, TimeSpan.FromSeconds(acquired.ExpiresIn));
        var failure = await record.TryFinishAsync(new Record(fingerprint, acquired), IdempotencyJson.Default.Record, ttl);
        if (failure is not null)
        {
            var isKept = await ReleaseUnlessRecordedAsync(record, acquired, ttl);
            if (!isKept)
                throw new LockUnavailableException(name, $"Lock '{name}' was acquired, but the outcome of the request could not be recorded.", failure);
            return true;
        }

        var wasWithdrawn = false;
        if (parameters.HasWait)
            wasWithdrawn = await WasWithdrawnAsync(record);
        if (wasWithdrawn)
        {
            await unusedLeases.ReleaseAsync(acquired.Lease!);
            await record.RemoveAsync(cleanups, ttl);
            return false;
        }

        compactor.Watch(acquired.Lease!, record.Outcome, ttl);
        return true;
    }

    /// <summary>
    /// Determines whether the request was withdrawn while it waited for the lock. The wait can outlast the client if a proxy keeps the connection open.
    /// </summary>
    private static async Task<bool> WasWithdrawnAsync(RequestRecord record)
    {
        try
        {
            return await record.IsMarkedAsync("The mark could not be read.", CancellationToken.None);
        }
        catch (LockUnavailableException)
        {
            return false; // The client is probably still waiting. Otherwise, the lease expires.
        }
    }

    private async Task<IResult> ReplayAsync(RequestRecord record, Record previous, string fingerprint, string unavailableMessage, HttpContext context)
    {
        if (previous.Asked != fingerprint)
        {
            var detail = $"This {IdempotencyKey.Header} was used for a different request: for another lock, or with other options.";
            return ServiceProblems.Create(StatusCodes.Status422UnprocessableEntity, ProblemCodes.IdempotencyMismatch, title: null, detail);
        }

        if (previous.Granted is not { } acquired)
            return ServiceProblems.InProgress(context);

        // The lease of a withdrawn request might still exist, but it's about to be released, so it must not be replayed.
        var isMarked = await record.IsMarkedAsync(unavailableMessage, context.RequestAborted);
        if (isMarked)
            return ServiceProblems.RequestFinished();
        if (acquired.Lease is not { } handle)
            return ServiceProblems.InProgress(context);

        var remaining = await locks.Attach(handle).CheckAsync(context.RequestAborted);
        if (remaining is null)
            return ServiceProblems.LeaseGone();
        return LeaseResponses.Created(context, acquired with { ExpiresIn = remaining.Value.TotalSeconds });
    }

    /// <summary>
    /// Keeps or releases a lease whose record wasn't confirmed, now or when the store responds again. If the record was written, a retry at any service
    /// instance might have received the lease from it. Releasing the lease would then result in two holders.
    /// </summary>
    /// <returns><see langword="true"/> if the lease is known to remain held.</returns>
    private async Task<bool> ReleaseUnlessRecordedAsync(RequestRecord record, LeaseAnswer acquired, TimeSpan ttl)
    {
        var isKept = false;
        var description = $"The check of an unconfirmed acquisition of lock '{acquired.Name}'";

        // Cleanups ignores a step whose key is already pending. A release uses the handle as its key, and this step can schedule one, so it needs another key.
        await cleanups.RunForLeaseAsync(key: record, description, TimeSpan.FromSeconds(acquired.ExpiresIn), async () =>
        {
            var isRecorded = await record.ConfirmOutcomeAsync();
            var isMarked = false;
            if (isRecorded)
                isMarked = await record.IsMarkedAsync("The mark could not be read.", CancellationToken.None);

            isKept = isRecorded && !isMarked;
            if (isKept)
                compactor.Watch(acquired.Lease!, record.Outcome, ttl);
            else
                await unusedLeases.ReleaseAsync(acquired.Lease!);
        });
        return isKept;
    }

    private static TimeSpan Max(TimeSpan first, TimeSpan second) => second > first ? second : first;

    // The length prefix ensures that the name can't be confused with the parameters.
    private static string GetFingerprint(LockName name, string parameters) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{name.Value.Length}:{name.Value}{parameters}")));

    /// <summary>Represents the stored idempotency record. The property names are part of the stored format.</summary>
    /// <param name="Asked">A hash of the request.</param>
    /// <param name="Granted">The response, or null while the request is in progress.</param>
    internal sealed record Record(string Asked, LeaseAnswer? Granted);
}
