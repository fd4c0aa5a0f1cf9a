using System.Net;
using System.Net.Http.Json;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>
/// Acquires a lock through the lock service. A wait that is longer than the service allows is split into multiple requests. A failed request is retried
/// with the same idempotency key and body, so that it can't acquire a second lease.
/// </summary>
internal sealed class ServiceAcquisition(
    ServiceClient client, WaitLimit limit, LockRequest request, Action<string> note, TimeSpan timeout, TimeProvider clock)
{
    private const int MostLateRequests = 2;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>The time within which a running service instance detects that its client has disconnected.</summary>
    private static readonly TimeSpan UsualProgress = TimeSpan.FromSeconds(2);

    /// <summary>An outage that is longer than a deployment. It fails a wait for an address that might be wrong.</summary>
    private static readonly TimeSpan LongOutage = TimeSpan.FromMinutes(1);

    private readonly long _began = clock.GetTimestamp();
    private bool _wasReached;
    private bool _hasNoted;

    private TimeSpan Left =>
        request.Wait < TimeSpan.Zero ? TimeSpan.MaxValue : Durations.Max(request.Wait - clock.GetElapsedTime(_began), TimeSpan.Zero);

    /// <inheritdoc cref="ILockBackend.AcquireAsync"/>
    public async Task<GrantedLease?> AcquireAsync(CancellationToken cancellationToken)
    {
        var late = 0;
        while (true)
        {
            var asked = clock.GetTimestamp();
            var answer = await AskAsync(Durations.Min(Left, limit.Longest), cancellationToken).ConfigureAwait(false);
            if (answer is AcquireAnswer.Granted granted)
                answer = await CountAsync(granted, cancellationToken).ConfigureAwait(false);
            switch (answer)
            {
                case AcquireAnswer.Granted counted:
                    return counted.Lease;
                case AcquireAnswer.Held when Left == TimeSpan.Zero:
                    return null;
                case AcquireAnswer.Undecided undecided when Left == TimeSpan.Zero:
                    late++;
                    if (late > MostLateRequests)
                        throw undecided.Failure;
                    break;
            }

            // A service that allows no wait responds immediately, so limit the request rate.
            var pause = (answer is AcquireAnswer.Held ? PollInterval : Pause) - clock.GetElapsedTime(asked);
            await Task.Delay(Durations.Clamp(pause, TimeSpan.Zero, Left), clock, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<AcquireAnswer> AskAsync(TimeSpan wait, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var question = new Question(request, wait, clock.GetTimestamp());
        try
        {
            return await RepeatAsync(question, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            await new Withdrawal(client, timeout, clock).WithdrawAsync(question).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Sends one request, and retries it until it has an outcome.</summary>
    private async Task<AcquireAnswer> RepeatAsync(Question question, CancellationToken cancellationToken)
    {
        var sent = 0;
        long? inProgressSince = null;
        while (true)
        {
            var answer = await Repetition.SendAsync(
                () => SendAsync(question, isRepeated: sent++ > 0, cancellationToken), GoesOn, clock, cancellationToken)
                .ConfigureAwait(false);
            _wasReached = true;
            if (answer is not AcquireAnswer.InProgress)
                return answer;

            inProgressSince ??= clock.GetTimestamp();
            var lasts = clock.GetElapsedTime(inProgressSince.Value);
            if (lasts >= UsualProgress)
            {
                if (question.Wait > TimeSpan.Zero && Left > TimeSpan.Zero)
                {
                    // The record outlives a killed service instance and a Redis restart. If the original request were still waiting, it would have acquired
                    // a free lock, so a new request can acquire one without causing a second lease.
                    if (await AskAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false) is AcquireAnswer.Granted free)
                        return free;
                }
                else if (question.Wait > TimeSpan.Zero || lasts >= timeout)
                {
                    return new AcquireAnswer.Undecided(client.Unavailable(request.Name, "does not complete the request"));
                }
            }

            await Task.Delay(lasts < UsualProgress ? Pause : PollInterval, clock, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<AcquireAnswer> SendAsync(Question question, bool isRepeated, CancellationToken cancellationToken)
    {
        // The service restarts the wait for a retry, so redislock aborts the request when its remaining wait has elapsed.
        var isCutShort = isRepeated && question.Wait > Left;
        var within = isCutShort ? Durations.Max(Left, timeout) : question.Wait + timeout;
        try
        {
            return await client.CallAsync(
                request.Name, question.ToMessage(), within, (response, problem, cancel) => ReadAsync(question, response, problem, cancel),
                cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure) when (isCutShort && Repetition.IsTimeout(failure))
        {
            return new AcquireAnswer.Undecided(failure);
        }
    }

    private async Task<AcquireAnswer> ReadAsync(
        Question question, HttpResponseMessage response, ProblemBody? problem, CancellationToken cancellationToken)
    {
        if (problem is null)
        {
            var body = await response.Content.ReadFromJsonAsync(ServiceJson.Default.GrantedBody, cancellationToken).ConfigureAwait(false);
            if (body is { Lease: not null })
                return new AcquireAnswer.Granted(new GrantedLease(body.Lease, request.Name, body.Token, request.Ttl, question.Asked));
        }

        switch (response.StatusCode, problem?.Code)
        {
            case (HttpStatusCode.Conflict, "conflict"):
                return new AcquireAnswer.Held();
            case (HttpStatusCode.Conflict, "request-in-progress"):
                return new AcquireAnswer.InProgress();
            case (HttpStatusCode.NotFound, _) when _wasReached:
                throw client.NoRoute(request.Name);
            case (HttpStatusCode.Gone, "lease-gone"):
                return EndedUnused();
        }

        var isLimitLowered = limit.TryLearn(question.Wait, response.StatusCode, problem);
        if (isLimitLowered)
            return new AcquireAnswer.Undecided(client.Unexpected(request.Name, response, problem));

        // An older service rejects the unknown minHold property with a message that starts like this.
        var isBodyRejected = response.StatusCode == HttpStatusCode.BadRequest && problem!.Text.StartsWith("The body ", StringComparison.Ordinal);
        if (isBodyRejected && request.MinHold > TimeSpan.Zero)
            throw FailedException.Usage($"--min-hold needs a newer lock service than the one at {client.Address}, which responded: {problem!.Text}");
        throw client.Unexpected(request.Name, response, problem);
    }

    /// <summary>
    /// Establishes when the TTL started, which is at an unknown time after the request was first sent. If that was long ago, the lease is renewed to
    /// restart its TTL.
    /// </summary>
    private async Task<AcquireAnswer> CountAsync(AcquireAnswer.Granted granted, CancellationToken cancellationToken)
    {
        if (clock.GetElapsedTime(granted.Lease.CountedFrom) < request.Ttl / 20)
            return granted;

        try
        {
            return await Repetition.SendAsync(RenewAsync, GoesOn, clock, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await client.TryReleaseAsync(request.Name, granted.Lease.Handle, timeout).ConfigureAwait(false);
            throw;
        }

        Task<AcquireAnswer> RenewAsync()
        {
            var renewed = new AcquireAnswer.Granted(granted.Lease with { CountedFrom = clock.GetTimestamp() });
            var message = new HttpRequestMessage(HttpMethod.Put, ServicePaths.Lease(new LeaseHandle(granted.Lease.Handle)));
            return client.CallAsync(
                request.Name, message, timeout, (response, problem, _) => Task.FromResult<AcquireAnswer>(response switch
                {
                    { IsSuccessStatusCode: true } => renewed,
                    { StatusCode: HttpStatusCode.Gone } => EndedUnused(),
                    _ => throw client.Unexpected(request.Name, response, problem),
                }),
                CancellationToken.None);
        }
    }

    private bool GoesOn(LockUnavailableException failure, TimeSpan outage)
    {
        _wasReached |= !Repetition.IsUnreached(failure);
        if (outage < timeout)
            return true;
        var isLongOutageFatal = !_wasReached || request.EndsAtLongOutage;
        if (Left == TimeSpan.Zero || (outage >= LongOutage && isLongOutageFatal))
            return false;
        if (!_hasNoted)
            note($"{failure.Message} Retrying.");
        _hasNoted = true;
        return true;
    }

    private AcquireAnswer.Undecided EndedUnused() => new(FailedException.Lost($"{request.Held} was lost immediately after it was acquired."));
}
