using System.Net;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>
/// Acquires a lock through the lock service. A wait that is longer than the service allows is split into multiple requests. A failed request is retried
/// with the same idempotency key and body, so that it can't acquire a second lease.
/// </summary>
/// <remarks>A request is inconclusive if it yields no usable lease, but doesn't show that another caller holds the lock either.</remarks>
internal sealed class ServiceAcquisition(
    ServiceClient client, WaitLimit limit, LockRequest request, Action<string> writeNote, TimeSpan timeout, TimeProvider clock)
{
    /// <summary>The number of times that an inconclusive request is replaced with a new one after the wait has elapsed.</summary>
    private const int MaxLateRequests = 2;

    /// <summary>A new lease is used without a renewal if its request took less than the TTL divided by this value.</summary>
    private const int FreshLeaseTtlDivisor = 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>The time within which a running service instance detects that its client has disconnected.</summary>
    private static readonly TimeSpan DisconnectDetectionTime = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The duration from which an outage is considered too long to be caused by a deployment. Such an outage fails the wait if
    /// <see cref="LockRequest.FailsOnLongOutage"/> is set, or if no server has responded yet, because the address might then be wrong.
    /// </summary>
    private static readonly TimeSpan LongOutage = TimeSpan.FromMinutes(1);

    private readonly long _startedAt = clock.GetTimestamp();
    private bool _hasReachedServer;
    private bool _hasReportedOutage;

    private TimeSpan RemainingWait =>
        request.Wait < TimeSpan.Zero ? TimeSpan.MaxValue : Durations.Max(request.Wait - clock.GetElapsedTime(_startedAt), TimeSpan.Zero);

    /// <inheritdoc cref="ILockBackend.AcquireAsync"/>
    public async Task<AcquiredLease?> AcquireAsync(CancellationToken cancellationToken)
    {
        var lateRequests = 0;
        while (true)
        {
            var sentAt = clock.GetTimestamp();
            var result = await SendNewRequestAsync(Durations.Min(RemainingWait, limit.MaxWait), cancellationToken).ConfigureAwait(false);
            if (result is AcquireResult.Acquired acquired)
                result = await EstablishTtlStartAsync(acquired, cancellationToken).ConfigureAwait(false);
            switch (result)
            {
                case AcquireResult.Acquired confirmed:
                    return confirmed.Lease;
                case AcquireResult.Held when RemainingWait == TimeSpan.Zero:
                    return null;
                case AcquireResult.Inconclusive inconclusive when RemainingWait == TimeSpan.Zero:
                    lateRequests++;
                    if (lateRequests > MaxLateRequests)
                        throw inconclusive.Failure;
                    break;
            }

            // A service that allows no wait responds immediately, so limit the request rate.
            var delay = (result is AcquireResult.Held ? PollInterval : RetryDelay) - clock.GetElapsedTime(sentAt);
            await Task.Delay(Durations.Clamp(delay, TimeSpan.Zero, RemainingWait), clock, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<AcquireResult> SendNewRequestAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var acquireRequest = new AcquireRequest(request, wait, clock.GetTimestamp());
        try
        {
            return await SendUntilOutcomeAsync(acquireRequest, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            await new Withdrawal(client, timeout, clock).WithdrawAsync(acquireRequest).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Sends one request, and retries it until it has an outcome.</summary>
    private async Task<AcquireResult> SendUntilOutcomeAsync(AcquireRequest acquireRequest, CancellationToken cancellationToken)
    {
        var hasBeenSent = false;
        long? inProgressSince = null;
        while (true)
        {
            var result = await RetryPolicy.SendAsync(SendOrResendAsync, shouldRetry: OnRequestFailed, clock, cancellationToken).ConfigureAwait(false);
            _hasReachedServer = true;
            if (result is not AcquireResult.InProgress)
                return result;

            inProgressSince ??= clock.GetTimestamp();
            var inProgressFor = clock.GetElapsedTime(inProgressSince.Value);
            if (inProgressFor >= DisconnectDetectionTime)
            {
                var outcome = await TryResolveStalledRequestAsync(acquireRequest, inProgressFor, cancellationToken).ConfigureAwait(false);
                if (outcome is not null)
                    return outcome;
            }

            await Task.Delay(inProgressFor < DisconnectDetectionTime ? RetryDelay : PollInterval, clock, cancellationToken).ConfigureAwait(false);
        }

        Task<AcquireResult> SendOrResendAsync()
        {
            var isRetry = hasBeenSent;
            hasBeenSent = true;
            return SendAsync(acquireRequest, isRetry, cancellationToken);
        }
    }

    /// <summary>
    /// Handles a retry for which the service still reports the original request as in progress, although the service has had time to detect that the
    /// original connection was closed. Returns null if the request should be sent again.
    /// </summary>
    private async Task<AcquireResult?> TryResolveStalledRequestAsync(AcquireRequest acquireRequest, TimeSpan inProgressFor, CancellationToken cancellationToken)
    {
        var hasWait = acquireRequest.Wait > TimeSpan.Zero;
        if (hasWait && RemainingWait > TimeSpan.Zero)
        {
            // The original request might no longer be waiting, because its idempotency record outlives a killed service instance and a Redis restart.
            // Try a new request without a wait. That can't cause a second lease: if the original were still waiting, it would have acquired a free lock.
            var immediateResult = await SendNewRequestAsync(wait: TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
            return immediateResult as AcquireResult.Acquired;
        }

        if (hasWait || inProgressFor >= timeout)
            return new AcquireResult.Inconclusive(client.CreateUnavailableException(request.Name, "did not complete the request"));

        return null;
    }

    private async Task<AcquireResult> SendAsync(AcquireRequest acquireRequest, bool isRetry, CancellationToken cancellationToken)
    {
        // The service restarts the wait for a retry, so redislock aborts the request when its remaining wait has elapsed.
        var isCutShort = isRetry && acquireRequest.Wait > RemainingWait;
        var requestTimeout = isCutShort ? Durations.Max(RemainingWait, timeout) : acquireRequest.Wait + timeout;
        try
        {
            return await client.CallAsync(
                request.Name, acquireRequest.ToMessage(), requestTimeout, (response, problem, token) => ReadAsync(acquireRequest, response, problem, token),
                cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure) when (isCutShort && RetryPolicy.IsTimeout(failure))
        {
            return new AcquireResult.Inconclusive(failure);
        }
    }

    private async Task<AcquireResult> ReadAsync(
        AcquireRequest acquireRequest, HttpResponseMessage response, ProblemBody? problem, CancellationToken cancellationToken)
    {
        if (problem is null)
        {
            var body = await response.Content.ReadFromJsonAsync(ServiceJson.Default.GrantedBody, cancellationToken).ConfigureAwait(false);
            if (body is { Lease: not null })
                return new AcquireResult.Acquired(new AcquiredLease(body.Lease, request.Name, body.Token, request.Ttl, acquireRequest.FirstSentAt));
        }

        switch (response.StatusCode, problem?.Code)
        {
            case (HttpStatusCode.Conflict, "conflict"):
                return new AcquireResult.Held();
            case (HttpStatusCode.Conflict, "request-in-progress"):
                return new AcquireResult.InProgress();
            case (HttpStatusCode.NotFound, _) when _hasReachedServer:
                throw client.CreateNoRouteException(request.Name);
            case (HttpStatusCode.Gone, "lease-gone"):
                return CreateLostResult();
        }

        var isLimitLowered = limit.TryLower(acquireRequest.Wait, response.StatusCode, problem);
        if (isLimitLowered)
            return new AcquireResult.Inconclusive(client.CreateResponseException(request.Name, response, problem));

        throw client.CreateResponseException(request.Name, response, problem);
    }

    /// <summary>
    /// Establishes when the TTL started, which is at an unknown time after the request was first sent. If that was long ago, the lease is renewed to
    /// restart its TTL.
    /// </summary>
    private async Task<AcquireResult> EstablishTtlStartAsync(AcquireResult.Acquired acquired, CancellationToken cancellationToken)
    {
        if (clock.GetElapsedTime(acquired.Lease.TtlStart) < request.Ttl / FreshLeaseTtlDivisor)
            return acquired;

        try
        {
            return await RetryPolicy.SendAsync(RenewAsync, shouldRetry: OnRequestFailed, clock, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await client.TryReleaseAsync(request.Name, acquired.Lease.Handle, timeout).ConfigureAwait(false);
            throw;
        }

        Task<AcquireResult> RenewAsync()
        {
            var renewed = new AcquireResult.Acquired(acquired.Lease with { TtlStart = clock.GetTimestamp() });
            var message = new HttpRequestMessage(HttpMethod.Put, ServicePaths.Lease(new LeaseHandle(acquired.Lease.Handle)));
            return client.CallAsync(
                request.Name, message, timeout, (response, problem, _) => Task.FromResult(ReadRenewal(renewed, response, problem)), CancellationToken.None);
        }
    }

    private AcquireResult ReadRenewal(AcquireResult.Acquired renewed, HttpResponseMessage response, ProblemBody? problem)
    {
        if (response.IsSuccessStatusCode)
            return renewed;
        if (response.StatusCode == HttpStatusCode.Gone)
            return CreateLostResult();

        throw client.CreateResponseException(request.Name, response, problem);
    }

    /// <summary>
    /// Records a failed request, and returns whether to retry it. If retries continue after the outage has reached the timeout, the user is notified once.
    /// </summary>
    private bool OnRequestFailed(LockUnavailableException failure, TimeSpan outage)
    {
        _hasReachedServer |= !RetryPolicy.IsUnreachable(failure);
        if (outage < timeout)
            return true;

        var isLongOutageFatal = !_hasReachedServer || request.FailsOnLongOutage;
        if (RemainingWait == TimeSpan.Zero || (outage >= LongOutage && isLongOutageFatal))
            return false;

        if (!_hasReportedOutage)
            writeNote($"{failure.Message} Retrying.");
        _hasReportedOutage = true;
        return true;
    }

    private AcquireResult.Inconclusive CreateLostResult() =>
        new(CommandException.Lost($"{request.LeaseDescription} was lost immediately after it was acquired."));
}
