using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Serves a request for a lock once, however often it is sent with its key. The beginning is recorded if there is no record yet. After a
/// grant, the answer replaces that record. After any other outcome, the record is removed, and a repeated request counts as new.
/// A key with a mark takes no lock, because its lease has ended or its request was withdrawn.
/// </summary>
/// <remarks>
/// If the server dies in between, the record that the request has begun remains for as long as the request could take. Its lease has no
/// holder and ends by its TTL. If the answer of a grant cannot be recorded, the request fails, and the lock is released as soon as the
/// store answers. Otherwise a repeated request would wait for its own lock.
/// </remarks>
internal sealed class IdempotentAcquires(IIdempotencyRecords records, GrantRecords grants, ILockProvider locks, UnusedGrants unused, Cleanups cleanups)
{
    /// <summary>The longest time that a request takes in addition to its wait.</summary>
    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(30);

    /// <summary>The name in the failures of a withdrawal, which names no lock.</summary>
    private static readonly LockName AnyLock = new("*");

    /// <summary>Serves the request, or repeats the answer to the first one.</summary>
    /// <param name="key">The key of the request.</param>
    /// <param name="name">The lock.</param>
    /// <param name="terms">The rest of the request. A repeated request has the same.</param>
    /// <param name="context">The request.</param>
    /// <param name="acquire">Takes the lock.</param>
    public async Task<IResult> ServeAsync(
        IdempotencyKey key, LockName name, AcquireTerms terms, HttpContext context, Func<Task<(LeaseAnswer? Granted, IResult Answer)>> acquire)
    {
        var wait = terms.Wait;
        var asked = Fingerprint(name, terms.Describe());
        var json = IdempotencyJson.Default.Record;
        var record = new RequestRecord(records, key, name, JsonSerializer.SerializeToUtf8Bytes(new Record(asked, Granted: null), json));
        var notRequested = $"Lock '{name}' was not requested: the {IdempotencyKey.Header} could not be recorded.";
        var (isRepeated, earlier) = await record.BeginAsync(json, wait + Allowance, notRequested, context.RequestAborted);
        if (earlier is not null)
            return await ReplayAsync(record, earlier, asked, notRequested, context);
        if (isRepeated)
            throw new ProblemException(StatusCodes.Status503ServiceUnavailable, ProblemCodes.Unavailable, $"The record of this {IdempotencyKey.Header} cannot be read. Try again with another key.");

        LeaseAnswer? granted = null;
        try
        {
            // The mark is read after the record, because it is written before the record ends.
            if (await record.IsMarkedAsync(notRequested, context.RequestAborted))
                return ServiceProblems.RequestOver();
            (granted, var answer) = await acquire();
            if (granted is null)
                return answer;

            var lasts = Longest(RecordTimes.Remembered, TimeSpan.FromSeconds(granted.ExpiresIn));
            if (await record.TryFinishAsync(new Record(asked, granted), json, lasts) is { } failure)
            {
                return await KeepIfRecordedAsync(record, granted, lasts) ? answer : throw new LockUnavailableException(
                    name, $"Lock '{name}' was granted, but the outcome of the request could not be recorded.", failure);
            }

            if (wait == TimeSpan.Zero || !await WasWithdrawnAsync(record))
            {
                grants.Watch(granted.Lease!, record.Outcome, lasts);
                return answer;
            }

            await unused.GiveBackAsync(granted.Lease!);
            await record.ForgetAsync(cleanups, lasts);
            return ServiceProblems.RequestOver();
        }
        finally
        {
            if (granted is null)
                await record.ForgetAsync(cleanups, wait + Allowance);
        }
    }

    /// <summary>Replays the response to a previous request with the same key, without writing to the store.</summary>
    /// <returns>Null if there's no record, or if the store is unavailable.</returns>
    public async Task<IResult?> TryReplayAsync(IdempotencyKey key, LockName name, AcquireTerms terms, HttpContext context)
    {
        var record = new RequestRecord(records, key, name, begun: []);
        var ifUnavailable = $"Lock '{name}' was not requested: the record of the {IdempotencyKey.Header} could not be read.";
        try
        {
            var previous = await record.FindAsync(IdempotencyJson.Default.Record, ifUnavailable, context.RequestAborted);
            return previous is null ? null : await ReplayAsync(record, previous, Fingerprint(name, terms.Describe()), ifUnavailable, context);
        }
        catch (LockUnavailableException)
        {
            return null; // The caller rejects the request, and the client retries with the same key.
        }
    }

    /// <summary>Makes sure that the request with this key holds no lock and takes none, whether it has arrived or not.</summary>
    /// <remarks>
    /// The withdrawal writes the mark and then reads the record, and the request does the opposite. So at least one of them sees the other.
    /// </remarks>
    public async Task<IResult> WithdrawAsync(IdempotencyKey key, HttpContext context)
    {
        const string unknown = "It is unknown whether the request for a lock was withdrawn.";
        var record = new RequestRecord(records, key, AnyLock, begun: []);

        // A withdrawal can release a lease, so it continues if the client disconnects.
        if (await record.TryMarkAsync(CancellationToken.None) is { } failure)
            throw new LockUnavailableException(AnyLock, unknown, failure);
        if (await record.FindAsync(IdempotencyJson.Default.Record, unknown, CancellationToken.None) is not { } found)
            return TypedResults.NoContent();
        if (found.Granted is not { } granted)
            return ServiceProblems.InProgress(context);
        if (!context.User.MayUse(granted.Name))
            return ServiceProblems.OtherPrefix();
        await unused.GiveBackOrThrowAsync(granted.Lease!);
        return TypedResults.NoContent();
    }

    /// <summary>A request goes on waiting after its withdrawal if a proxy keeps its connection open.</summary>
    private static async Task<bool> WasWithdrawnAsync(RequestRecord record)
    {
        try
        {
            return await record.IsMarkedAsync("The mark could not be read.", CancellationToken.None);
        }
        catch (LockUnavailableException)
        {
            return false; // The client most likely still waits. Otherwise the lease ends by its TTL.
        }
    }

    private async Task<IResult> ReplayAsync(RequestRecord record, Record previous, string fingerprint, string ifUnavailable, HttpContext context)
    {
        // The lease of a withdrawn request may still be there, but it is about to be released.
        var hasAcquired = previous.Granted is not null && previous.Asked == fingerprint;
        var isWithdrawn = hasAcquired && await record.IsMarkedAsync(ifUnavailable, context.RequestAborted);
        return isWithdrawn ? ServiceProblems.RequestOver() : await RepeatAsync(previous, fingerprint, context);
    }

    private async Task<IResult> RepeatAsync(Record record, string asked, HttpContext context)
    {
        if (record.Asked != asked)
        {
            return ServiceProblems.Of(
                StatusCodes.Status422UnprocessableEntity, ProblemCodes.IdempotencyMismatch, title: null, $"This {IdempotencyKey.Header} was used for a different request: for another lock, or with other options.");
        }

        if (record.Granted is not { Lease: { } lease } granted)
            return ServiceProblems.InProgress(context);
        return await locks.Attach(lease).CheckAsync(context.RequestAborted) is { } left
            ? LeaseAnswers.Created(context, granted with { ExpiresIn = left.TotalSeconds })
            : ServiceProblems.LeaseGone();
    }

    /// <summary>
    /// Settles a grant whose record has not been confirmed, now or when the store answers again. If the record was written, a repeated
    /// request may have got the lease from it, at any replica. A release would then make two holders.
    /// </summary>
    /// <returns>Whether the lease is known to stay.</returns>
    private async Task<bool> KeepIfRecordedAsync(RequestRecord record, LeaseAnswer granted, TimeSpan lasts)
    {
        var isKept = false;
        var description = $"The check of an unconfirmed grant of lock '{granted.Name}'";

        // The key isn't the handle, because the step can schedule the release of the lease, which would be discarded as a duplicate.
        await cleanups.RunForLeaseAsync(key: record, description, TimeSpan.FromSeconds(granted.ExpiresIn), async () =>
        {
            isKept = await record.HasFinishedAfterAllAsync() && !await record.IsMarkedAsync("The mark could not be read.", CancellationToken.None);
            if (isKept)
                grants.Watch(granted.Lease!, record.Outcome, lasts);
            else
                await unused.GiveBackAsync(granted.Lease!);
        });
        return isKept;
    }

    private static TimeSpan Longest(TimeSpan one, TimeSpan other) => other > one ? other : one;

    // The length comes first, so that the name and the terms cannot be confused.
    private static string Fingerprint(LockName name, string terms) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{name.Value.Length}:{name.Value}{terms}")));

    /// <summary>The record of a request.</summary>
    /// <param name="Asked">A digest of the request.</param>
    /// <param name="Granted">The answer. Null while the request is in progress.</param>
    internal sealed record Record(string Asked, LeaseAnswer? Granted);
}
