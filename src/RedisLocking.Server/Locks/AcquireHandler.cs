using RedisLocking.Server.Bodies;
using RedisLocking.Server.Events;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Limits;
using RedisLocking.Server.Names;
using RedisLocking.Server.Overview;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Locks;

/// <summary>Handles requests to acquire a lock or to campaign for leadership of an election, and returns the lease handle to the client.</summary>
internal sealed class AcquireHandler(
    ILockProvider locks, IdempotentAcquireHandler idempotentHandler, UnusedLeaseReleaser unusedLeases, WaiterLimit waiterLimit, WaitingRequests waitingRequests,
    LockEvents events, NameNotices nameNotices, TimeProvider time)
{
    public const string Description =
        "Renew the lease every third of its TTL. A `410` response to a retry means that the lease of the first request is no longer valid.";

    public static readonly RequestHeader KeyHeader = new(
        IdempotencyKey.Header,
        $"1 to {IdempotencyKey.MaxLength} visible ASCII characters, such as a UUID. A retry with the same key receives the lease of the first request.",
        IdempotencyKey.MaxLength);

    public static readonly ResponseHeader Location = new("Location", "The path for renewing and releasing the lease.", StatusCodes.Status201Created);

    public async Task<IResult> ServeAsync(HttpContext context, LockName name, AcquireParameters parameters)
    {
        nameNotices.AddNotices(context, name);
        var key = IdempotencyKey.FromRequest(context);
        if (!parameters.HasWait)
            return await ServeAdmittedAsync(context, name, parameters, key);

        // The limit is checked first, so that a rejected request writes nothing to Redis.
        using var admission = waiterLimit.TryEnter(context, parameters.RetainedBytes);
        if (admission is null)
        {
            if (key is null)
                return waiterLimit.Reject(context);

            // If this is a retry and the first request acquired the lock, replay that response instead of returning 429. A replay doesn't have to wait.
            var replay = await idempotentHandler.TryReplayAsync(key, name, parameters, context);
            return replay ?? waiterLimit.Reject(context);
        }

        // The waiter limit now accounts for the strings that were parsed from the body, so release the memory reservation for the body before the wait.
        BodyMemory.ReleaseBody(context);
        return await ServeAdmittedAsync(context, name, parameters, key);
    }

    private async Task<IResult> ServeAdmittedAsync(HttpContext context, LockName name, AcquireParameters parameters, IdempotencyKey? key)
    {
        if (key is not null)
            return await idempotentHandler.ServeAsync(key, name, parameters, context, () => AcquireAsync(context, name, parameters, isIdempotent: true));

        var result = await AcquireAsync(context, name, parameters, isIdempotent: false);
        return result.Response;
    }

    private async Task<AcquireResult> AcquireAsync(HttpContext context, LockName name, AcquireParameters parameters, bool isIdempotent)
    {
        if (!parameters.HasWait)
        {
            var immediateHandle = await parameters.TryAcquireAsync(locks, name, context.RequestAborted);
            return await CompleteAttemptAsync(context, name, parameters, immediateHandle, waitedSeconds: 0, isIdempotent);
        }

        var result = await WaitForLockAsync(context, name, parameters);
        if (!result.IsCanceled)
            return await CompleteAttemptAsync(context, name, parameters, result.Handle, result.Waited.TotalSeconds, isIdempotent);

        events.Report(CreateRejectionEvent(name, parameters, result.Waited.TotalSeconds) with { Canceled = true });
        if (!context.RequestAborted.IsCancellationRequested)
            return AcquireResult.NotAcquired(WaiterLimit.CreateCanceledResponse(context, name));

        // Thousands of waiters can disconnect together. Throwing through the whole pipeline for each of them would delay other requests.
        return AcquireResult.NotAcquired(TypedResults.StatusCode(StatusCodes.Status499ClientClosedRequest));
    }

    private async Task<WaitResult> WaitForLockAsync(HttpContext context, LockName name, AcquireParameters parameters)
    {
        using var cancellation = waiterLimit.CreateCancellation(context);
        return await waitingRequests.TrackAsync(
            name, parameters.Form, parameters.Options.Owner, () => parameters.TryAcquireAsync(locks, name, cancellation.Token));
    }

    /// <summary>Reports the event for an attempt and creates its response. <paramref name="handle"/> is null if another caller holds the lock.</summary>
    private async ValueTask<AcquireResult> CompleteAttemptAsync(
        HttpContext context, LockName name, AcquireParameters parameters, LeaseHandle? handle, double waitedSeconds, bool isIdempotent)
    {
        if (handle is null)
        {
            events.Report(CreateRejectionEvent(name, parameters, waitedSeconds));
            var conflict = parameters.Form == LockForm.Election ? ServiceProblems.LeaderExists(context) : ServiceProblems.Conflict(context);
            return AcquireResult.NotAcquired(conflict);
        }

        var detached = locks.Attach(handle);
        events.Report(new LockEvent(
            LockEventType.Granted, name.Value, time.GetUtcNow(), parameters.Form, detached.LeaseId, detached.Owner, detached.FencingToken,
            waitedSeconds, detached.Ttl.TotalSeconds));

        // A client that has disconnected can't release the lock. With an idempotency key, it can still retry and receive the lease.
        if (context.RequestAborted.IsCancellationRequested && !isIdempotent)
        {
            await unusedLeases.ReleaseAsync(handle);
            throw new OperationCanceledException(context.RequestAborted);
        }

        var lease = new LeaseAnswer(handle, name.Value, detached.Owner, detached.FencingToken, detached.Ttl.TotalSeconds) { Value = parameters.Value };
        return new AcquireResult(lease, LeaseResponses.Created(context, lease));
    }

    private LockEvent CreateRejectionEvent(LockName name, AcquireParameters parameters, double waitedSeconds) =>
        new(LockEventType.Refused, name.Value, time.GetUtcNow(), parameters.Form, Owner: parameters.Options.Owner, Waited: waitedSeconds);
}
