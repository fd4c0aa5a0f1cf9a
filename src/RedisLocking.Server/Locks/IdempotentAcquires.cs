using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>
/// Serves a request for a lock once, however often it is sent with its key. The beginning is recorded if there is no record yet. After a
/// grant, the answer replaces that record. After any other outcome, the record is removed, and a repeated request counts as new.
/// A key with a mark takes no lock, because its lease has ended or its request was withdrawn.
/// </summary>
/// <remarks>
/// If the server dies in between, the record that the request has begun remains for as long as the request could take. Its lease has no
/// holder and ends by its TTL. If the answer of a grant cannot be recorded, the lock is released and the request fails. Otherwise a
/// repeated request would wait for its own lock.
/// </remarks>
internal sealed class IdempotentAcquires(IIdempotencyRecords records, GrantRecords grants, ILockProvider locks, LockEvents events, TimeProvider time)
{
    /// <summary>The longest time that a request takes in addition to its wait.</summary>
    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(30);

    /// <summary>The name in the failures of a withdrawal, which names no lock.</summary>
    private static readonly LockName AnyLock = new("*");

    /// <summary>Serves the request, or repeats the answer to the first one.</summary>
    /// <param name="key">The key of the request.</param>
    /// <param name="name">The lock.</param>
    /// <param name="terms">The rest of the request. A repeated request has the same.</param>
    /// <param name="wait">How long the request may wait.</param>
    /// <param name="context">The request.</param>
    /// <param name="acquire">Takes the lock.</param>
    public async Task<IResult> ServeAsync(
        IdempotencyKey key, LockName name, string terms, TimeSpan wait, HttpContext context, Func<Task<(LeaseAnswer? Granted, IResult Answer)>> acquire)
    {
        var asked = Fingerprint(name, terms);
        var json = IdempotencyJson.Default.Record;
        var record = new RequestRecord(records, key, name, JsonSerializer.SerializeToUtf8Bytes(new Record(asked, Granted: null), json));
        var notRequested = $"Lock '{name}' was not requested: the {IdempotencyKey.Header} could not be recorded.";
        var (isRepeated, earlier) = await record.BeginAsync(json, wait + Allowance, notRequested, context.RequestAborted);

        // The lease of a withdrawn request may still be there, but it is about to be released.
        if (earlier is { Granted: not null } && earlier.Asked == asked && await record.IsMarkedAsync(notRequested, context.RequestAborted))
            return ServiceProblems.RequestOver();
        if (earlier is not null)
            return await RepeatAsync(earlier, asked, context);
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
            var failure = await record.TryFinishAsync(new Record(asked, granted), json, lasts);
            if (failure is null && (wait == TimeSpan.Zero || !await WasWithdrawnAsync(record)))
            {
                grants.Watch(granted.Lease!, record.Outcome, lasts);
                return answer;
            }

            await TryGiveBackAsync(granted);
            granted = null;
            return failure is null
                ? ServiceProblems.RequestOver()
                : throw new LockUnavailableException(
                    name, $"Lock '{name}' was granted and released again: the outcome of the request could not be recorded.", failure);
        }
        finally
        {
            if (granted is null)
                await record.TryForgetAsync();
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
        if (await record.TryMarkAsync(context.RequestAborted) is { } failure)
            throw new LockUnavailableException(AnyLock, unknown, failure);
        if (await record.FindAsync(IdempotencyJson.Default.Record, unknown, context.RequestAborted) is not { } found)
            return TypedResults.NoContent();
        if (found.Granted is not { } granted)
            return ServiceProblems.InProgress(context);
        if (!context.User.MayUse(granted.Name))
            return ServiceProblems.OtherPrefix();
        await GiveBackAsync(granted);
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

    private async Task GiveBackAsync(LeaseAnswer granted)
    {
        if (await locks.GiveBackAsync(granted.Lease!))
            events.ReportReleased(locks.Attach(granted.Lease!), time.GetUtcNow());
    }

    private async Task TryGiveBackAsync(LeaseAnswer granted)
    {
        try
        {
            await GiveBackAsync(granted);
        }
        catch (LockUnavailableException)
        {
            // The lease ends by its TTL.
        }
    }

    private static TimeSpan Longest(TimeSpan one, TimeSpan other) => other > one ? other : one;

    // The length comes first, so that the name and the terms cannot be confused.
    private static string Fingerprint(LockName name, string terms) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{name.Value.Length}:{name.Value}{terms}")));

    /// <summary>The record of a request.</summary>
    /// <param name="Asked">A digest of the request.</param>
    /// <param name="Granted">The answer. Null while the request is in progress.</param>
    internal sealed record Record(string Asked, LeaseAnswer? Granted);
}
