using RedisLocking.Server.Bodies;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Names;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>Handles acquire and campaign requests, and returns the lease handle to the client.</summary>
internal sealed class Acquiring(
    ILockProvider locks, IdempotentAcquires idempotent, UnusedGrants unused, WaiterLimit waiting, WaitingRequests requests, LockEvents events,
    NameNotices names, TimeProvider time)
{
    public const string Description =
        "Renew the lease every third of its TTL. A `410` response to a retry means that the lease of the first request is no longer valid.";

    public static readonly RequestHeader KeyHeader = new(
        IdempotencyKey.Header,
        $"1 to {IdempotencyKey.MaxLength} visible ASCII characters, such as a UUID. A retry with the same key receives the lease of the first request.",
        IdempotencyKey.MaxLength);

    public static readonly ResponseHeader Location = new("Location", "The path for renewing and releasing the lease.", StatusCodes.Status201Created);

    public async Task<IResult> ServeAsync(HttpContext context, LockName name, AcquireTerms terms)
    {
        names.PointOut(context, name);
        var key = IdempotencyKey.Of(context);
        if (terms.Wait == TimeSpan.Zero)
            return await ServeAdmittedAsync(context, name, terms, key);

        // The limit is checked first, so that a rejected request writes nothing to Redis.
        using var admission = waiting.TryEnter(context, terms.RetainedBytes);
        if (admission is null)
        {
            // A retry needs no wait, and must not get 429 if the first request has acquired the lock.
            var replay = key is null ? null : await idempotent.TryReplayAsync(key, name, terms, context);
            return replay ?? waiting.Reject(context);
        }

        BodyMemory.ReleaseBody(context);
        return await ServeAdmittedAsync(context, name, terms, key);
    }

    private async Task<IResult> ServeAdmittedAsync(HttpContext context, LockName name, AcquireTerms terms, IdempotencyKey? key)
    {
        if (key is not null)
            return await idempotent.ServeAsync(key, name, terms, context, () => AcquireAsync(context, name, terms, isRepeatable: true));
        var (_, result) = await AcquireAsync(context, name, terms, isRepeatable: false);
        return result;
    }

    private async Task<(LeaseAnswer? Granted, IResult Answer)> AcquireAsync(
        HttpContext context, LockName name, AcquireTerms terms, bool isRepeatable)
    {
        var began = time.GetTimestamp();
        var (handle, refusal) = await TryAcquireAsync(context, name, terms);
        var waited = time.GetElapsedTime(began).TotalSeconds;
        var reportedWait = terms.Wait == TimeSpan.Zero ? 0 : waited;
        if (refusal is not null)
            return (null, refusal);
        if (handle is null)
        {
            events.Report(
                new LockEvent(LockEventType.Refused, name.Value, time.GetUtcNow(), terms.Form, Owner: terms.Options.Owner, Waited: reportedWait));
            return (null, terms.Form == LockForm.Election ? ServiceProblems.SomebodyElseLeads(context) : ServiceProblems.Conflict(context));
        }

        var detached = locks.Attach(handle);
        events.Report(new LockEvent(
            LockEventType.Granted, name.Value, time.GetUtcNow(), terms.Form, detached.LeaseId, detached.Owner, detached.FencingToken,
            reportedWait, detached.Ttl.TotalSeconds));

        // A client that has disconnected can't release the lock. With an idempotency key, it can still retry and receive the lease.
        if (context.RequestAborted.IsCancellationRequested && !isRepeatable)
        {
            await unused.GiveBackAsync(handle);
            throw new OperationCanceledException(context.RequestAborted);
        }

        var granted = new LeaseAnswer(handle, name.Value, detached.Owner, detached.FencingToken, detached.Ttl.TotalSeconds) { Value = terms.Value };
        return (granted, LeaseAnswers.Created(context, granted));
    }

    /// <summary>Returns the lease handle, or the response for a canceled wait. Both are null if another caller holds the lock.</summary>
    private async Task<(LeaseHandle? Handle, IResult? Refusal)> TryAcquireAsync(HttpContext context, LockName name, AcquireTerms terms)
    {
        if (terms.Wait == TimeSpan.Zero)
            return (await terms.TryTakeAsync(locks, name, context.RequestAborted), null);
        try
        {
            using var entry = requests.Add(name, terms.Form);
            using var leaving = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, waiting.Closing);
            return (await terms.TryTakeAsync(locks, name, leaving.Token), null);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return (null, ServiceProblems.Stopping(context));
        }
        catch (OperationCanceledException)
        {
            // Thousands of waiters can disconnect together. Rethrowing through the whole pipeline for each of them would delay other requests.
            return (null, TypedResults.StatusCode(StatusCodes.Status499ClientClosedRequest));
        }
    }
}
