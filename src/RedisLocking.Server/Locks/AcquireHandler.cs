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
internal sealed class AcquireHandler(
    ILockProvider locks, IdempotentAcquireHandler idempotent, UnusedLeaseReleaser unused, WaiterLimit waiting, WaitingRequests requests, LockEvents events,
    NameNotices nameNotices, TimeProvider time)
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
        if (parameters.Wait == TimeSpan.Zero)
            return await ServeAdmittedAsync(context, name, parameters, key);

        // The limit is checked first, so that a rejected request writes nothing to Redis.
        using var admission = waiting.TryEnter(context, parameters.RetainedBytes);
        if (admission is null)
        {
            if (key is null)
                return waiting.Reject(context);

            // A retry needs no wait, and must not get 429 if the first request has acquired the lock.
            var replay = await idempotent.TryReplayAsync(key, name, parameters, context);
            return replay ?? waiting.Reject(context);
        }

        BodyMemory.ReleaseBody(context);
        return await ServeAdmittedAsync(context, name, parameters, key);
    }

    private async Task<IResult> ServeAdmittedAsync(HttpContext context, LockName name, AcquireParameters parameters, IdempotencyKey? key)
    {
        if (key is not null)
            return await idempotent.ServeAsync(key, name, parameters, context, () => AcquireAsync(context, name, parameters, isIdempotent: true));
        var (_, result) = await AcquireAsync(context, name, parameters, isIdempotent: false);
        return result;
    }

    private async Task<(LeaseAnswer? Lease, IResult Response)> AcquireAsync(
        HttpContext context, LockName name, AcquireParameters parameters, bool isIdempotent)
    {
        var startedAt = time.GetTimestamp();
        var (handle, rejection) = await TryAcquireAsync(context, name, parameters);
        var waited = time.GetElapsedTime(startedAt).TotalSeconds;
        var reportedWait = parameters.Wait == TimeSpan.Zero ? 0 : waited;
        if (rejection is not null)
            return (null, rejection);
        if (handle is null)
        {
            events.Report(
                new LockEvent(LockEventType.Refused, name.Value, time.GetUtcNow(), parameters.Form, Owner: parameters.Options.Owner, Waited: reportedWait));
            return (null, parameters.Form == LockForm.Election ? ServiceProblems.LeaderExists(context) : ServiceProblems.Conflict(context));
        }

        var detached = locks.Attach(handle);
        events.Report(new LockEvent(
            LockEventType.Granted, name.Value, time.GetUtcNow(), parameters.Form, detached.LeaseId, detached.Owner, detached.FencingToken,
            reportedWait, detached.Ttl.TotalSeconds));

        // A client that has disconnected can't release the lock. With an idempotency key, it can still retry and receive the lease.
        if (context.RequestAborted.IsCancellationRequested && !isIdempotent)
        {
            await unused.ReleaseAsync(handle);
            throw new OperationCanceledException(context.RequestAborted);
        }

        var lease = new LeaseAnswer(handle, name.Value, detached.Owner, detached.FencingToken, detached.Ttl.TotalSeconds) { Value = parameters.Value };
        return (lease, LeaseResponses.Created(context, lease));
    }

    /// <summary>Returns the lease handle, or the response for a canceled wait. Both are null if another caller holds the lock.</summary>
    private async Task<(LeaseHandle? Handle, IResult? Rejection)> TryAcquireAsync(HttpContext context, LockName name, AcquireParameters parameters)
    {
        if (parameters.Wait == TimeSpan.Zero)
        {
            var immediateHandle = await parameters.TryAcquireAsync(locks, name, context.RequestAborted);
            return (immediateHandle, null);
        }

        try
        {
            using var entry = requests.Add(name, parameters.Form);
            using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, waiting.Closing);
            var handle = await parameters.TryAcquireAsync(locks, name, cancellation.Token);
            return (handle, null);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return (null, ServiceProblems.ShuttingDown(context));
        }
        catch (OperationCanceledException)
        {
            // Thousands of waiters can disconnect together. Rethrowing through the whole pipeline for each of them would delay other requests.
            return (null, TypedResults.StatusCode(StatusCodes.Status499ClientClosedRequest));
        }
    }
}
