using System.Net;
using System.Net.Http.Json;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Service;

/// <summary>
/// One wait for a lock of the lock service. A wait that is longer than the service allows consists of several requests. A request that
/// fails is repeated with the same idempotency key and the same body, so that no second lease is granted.
/// </summary>
internal sealed class ServiceAcquisition(ServiceClient client, WaitLimit limit, LockRequest request, Action<string> note, TimeSpan timeout, TimeProvider clock)
{
    private const int MostLateRequests = 2;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>A server that is alive notices within this time that its client has hung up.</summary>
    private static readonly TimeSpan UsualProgress = TimeSpan.FromSeconds(2);

    /// <summary>Longer than a deployment. It ends a wait for an address that may be wrong.</summary>
    private static readonly TimeSpan LongOutage = TimeSpan.FromMinutes(1);

    private readonly long _began = clock.GetTimestamp();
    private bool _wasReached;
    private bool _hasNoted;

    private TimeSpan Left => request.Wait < TimeSpan.Zero ? TimeSpan.MaxValue : Durations.Max(request.Wait - clock.GetElapsedTime(_began), TimeSpan.Zero);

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
                case AcquireAnswer.Undecided undecided when Left == TimeSpan.Zero && ++late > MostLateRequests:
                    throw undecided.Failure;
            }

            // A service that allows no wait answers at once.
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

    /// <summary>Sends one request, until it has an outcome.</summary>
    private async Task<AcquireAnswer> RepeatAsync(Question question, CancellationToken cancellationToken)
    {
        var sent = 0;
        long? inProgressSince = null;
        while (true)
        {
            var answer = await Repetition.SendAsync(() => SendAsync(question, isRepeated: sent++ > 0, cancellationToken), GoesOn, clock, cancellationToken).ConfigureAwait(false);
            _wasReached = true;
            if (answer is not AcquireAnswer.InProgress)
                return answer;

            var lasts = clock.GetElapsedTime(inProgressSince ??= clock.GetTimestamp());
            if (lasts >= UsualProgress)
            {
                if (question.Wait > TimeSpan.Zero && Left > TimeSpan.Zero)
                {
                    // The record outlives a server that was killed, and a Redis that was restarted. A request that still waited would
                    // have got a free lock, so a new one can take it without causing a second lease.
                    if (await AskAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false) is AcquireAnswer.Granted free)
                        return free;
                }
                else if (question.Wait > TimeSpan.Zero || lasts >= timeout)
                {
                    return new AcquireAnswer.Undecided(client.Unavailable(request.Name, "does not finish the request"));
                }
            }

            await Task.Delay(lasts < UsualProgress ? Pause : PollInterval, clock, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<AcquireAnswer> SendAsync(Question question, bool isRepeated, CancellationToken cancellationToken)
    {
        // The service begins the wait of a repeated request again, so redislock hangs up when its own wait is over.
        var isCutShort = isRepeated && question.Wait > Left;
        var within = isCutShort ? Durations.Max(Left, timeout) : question.Wait + timeout;
        try
        {
            return await client.CallAsync(
                request.Name, question.ToMessage(), within, (response, problem, cancel) => ReadAsync(question, response, problem, cancel), cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure) when (isCutShort && Repetition.IsTimeout(failure))
        {
            return new AcquireAnswer.Undecided(failure);
        }
    }

    private async Task<AcquireAnswer> ReadAsync(Question question, HttpResponseMessage response, ProblemBody? problem, CancellationToken cancellationToken) => (response.StatusCode, problem?.Code) switch
    {
        (_, null) when await response.Content.ReadFromJsonAsync(ServiceJson.Default.GrantedBody, cancellationToken).ConfigureAwait(false) is { Lease: not null } granted =>
            new AcquireAnswer.Granted(new GrantedLease(granted.Lease, request.Name, granted.Token, request.Ttl, question.Asked)),
        (HttpStatusCode.Conflict, "conflict") => new AcquireAnswer.Held(),
        (HttpStatusCode.Conflict, "request-in-progress") => new AcquireAnswer.InProgress(),
        (HttpStatusCode.NotFound, _) when _wasReached => throw client.NoRoute(request.Name),
        (HttpStatusCode.Gone, "lease-gone") => EndedUnused(),
        var (status, _) when limit.TryLearn(question.Wait, status, problem) => new AcquireAnswer.Undecided(client.Unexpected(request.Name, response, problem)),
        (HttpStatusCode.BadRequest, _) when request.MinHold > TimeSpan.Zero && problem!.Text.StartsWith("The body ", StringComparison.Ordinal) =>
            throw FailedException.Usage($"--min-hold needs a newer lock service than the one at {client.Address}, which says: {problem.Text}"),
        _ => throw client.Unexpected(request.Name, response, problem),
    };

    /// <summary>The TTL began after the request was first sent, but it is unknown when. If that was long ago, a renewal sets it now.</summary>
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
        if (Left == TimeSpan.Zero || (outage >= LongOutage && (!_wasReached || request.EndsAtLongOutage)))
            return false;
        if (!_hasNoted)
            note($"{failure.Message} redislock tries again.");
        _hasNoted = true;
        return true;
    }

    private AcquireAnswer.Undecided EndedUnused() => new(FailedException.Lost($"{request.Held} ended as soon as it was granted."));
}
