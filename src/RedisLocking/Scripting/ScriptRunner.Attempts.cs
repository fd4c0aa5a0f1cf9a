using System.Globalization;
using RedisLocking.Availability;
using RedisLocking.Connections;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Contains the members that make the attempts of a call when <see cref="Availability"/> allows them, and that report their results to it.</summary>
internal sealed partial class ScriptRunner
{
    private static readonly TimeSpan BrokenCallPause = TimeSpan.FromMilliseconds(50);

    private readonly ServerLocator _servers = new(connection);

    public ServerAvailability Availability { get; } = CreateAvailability(connection, clock);

    /// <summary>Gets the transient error of the last attempt to connect or to run a script. It's reset to null when a reply arrives.</summary>
    public string? LastTransientError { get; private set; }

    /// <summary>Sends a call, and retries it for as long as it definitely didn't run and there's time left.</summary>
    /// <param name="call">The call.</param>
    /// <param name="state">The argument of <paramref name="send"/>.</param>
    /// <param name="send">Sends the call once.</param>
    public async Task<CallResult<TReply>> TryRunAsync<TState, TReply>(RedisCall call, TState state, Func<IConnectionMultiplexer, TState, Task<TReply>> send)
    {
        var startedAt = clock.Now;
        if (!call.OpensConnection && !connection.Cluster.IsKnown)
        {
            var opened = await TryOpenAsync(call.Deadline, call.Priority).ConfigureAwait(false);
            if (opened.Failure is { } openFailure)
                return new(openFailure);
        }

        string? transientError = null;
        while (true)
        {
            var isAdmitted = await WaitForAdmissionAsync(call).ConfigureAwait(false);
            if (!isAdmitted)
                return new(CreateOutageFailure(call, transientError, startedAt));

            // An admitted call resumes on the thread pool, which can take the rest of its time.
            if (call.AdmittedBy is not null)
                call.ExtendIfLate(clock.Now);

            // Get the task before the attempt, so that a connection that is restored in the meantime is detected.
            var change = connection.NextChangeAsync();
            var wasCluster = connection.Cluster.IsKnownToBeCluster;
            var attempt = AttemptAsync(call.Deadline, state, send);
            await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully)
            {
                LastTransientError = null;
                ReportReply(call);
                return new(attempt.Result);
            }

            var error = attempt.Exception?.InnerException ?? new TaskCanceledException(attempt);
            if (ServerErrors.IsTransient(error))
            {
                transientError = ReportTransientError(call, error, change);
            }
            else if (!wasCluster && ServerErrors.IsCrossSlot(error))
            {
                // The error shows that the server has hash slots, so retry immediately with the keys for a Cluster.
                ReportReply(call);
                connection.Cluster.SetResult(isCluster: true);
            }
            else
            {
                var failure = CreateFailure(error, call.Script, transientError);
                failure.BacklogEffect = call.BacklogEffect;
                ReportFailure(call, failure);
                var isClientBroken = failure.MayHaveRun && error is not (RedisException or TimeoutException);
                if (isClientBroken)
                    await PauseAfterBrokenCallAsync(change, call.Deadline).ConfigureAwait(false);
                return new(failure);
            }
        }
    }

    /// <summary>Reports the reply to a call that was passed directly to the client.</summary>
    public void OnReplyReceived(LockKeys lockKeys)
    {
        LastTransientError = null;
        if (Availability.HasOutage)
            Availability.OnReply(_servers.Locate(lockKeys), call: null);
    }

    /// <summary>Reports that a call that was passed directly to the client has lost its connection or reached its deadline.</summary>
    public void OnNoReply(LockKeys lockKeys, StoreFailure failure, bool hasMissedDeadline) =>
        ReportNoReply(_servers.Locate(lockKeys), call: null, failure, hasMissedDeadline);

    private static ServerAvailability CreateAvailability(RedisConnection connection, MonotonicClock clock)
    {
        var availability = new ServerAvailability(clock);
        connection.WhenChanged(availability.ProbeNow);
        return availability;
    }

    private StoreFailure CreateOutageFailure(RedisCall call, string? transientError, TimeSpan startedAt)
    {
        var knownCause = connection.Diagnosis ?? transientError;
        var mayBeLocal = knownCause is null && call.OutageState is AvailabilityState.Unresponsive or AvailabilityState.Recovering;
        var cause = mayBeLocal ? ThreadPoolProbe.StarvationMessage : knownCause;
        var timeout = call.Deadline - startedAt;
        var reason = string.Create(CultureInfo.InvariantCulture, $"{cause ?? call.OutageReason}; retried for {timeout.TotalSeconds:0.###} s");
        return new(reason, mayHaveRun: false, innerException: null)
        {
            BacklogEffect = call.BacklogEffect,
            MayBeLocal = mayBeLocal,
        };
    }

    /// <summary>Creates the failure that the caller receives for an error that isn't retried.</summary>
    /// <param name="error">The exception of the last attempt.</param>
    /// <param name="script">The script whose files the message refers to, or null.</param>
    /// <param name="transientError">The transient error of a previous attempt, or null.</param>
    private static StoreFailure CreateFailure(Exception error, ServerScript? script, string? transientError)
    {
        // The last retry can have very little time left, and its timeout must not hide the error that caused the retry.
        var failure = ServerErrors.ToFailure(error, script);
        var isTimeoutOfRetry = error is TimeoutException && transientError is not null;
        return isTimeoutOfRetry ? new StoreFailure($"{failure.Message}; before that, {transientError}", mayHaveRun: true, error) : failure;
    }

    private ValueTask<bool> WaitForAdmissionAsync(RedisCall call) =>
        Availability.HasOutage && call.WaitsDuringOutage ? Availability.WaitAsync(GetServer(call), call) : new(true);

    private ServerId GetServer(RedisCall call) => call.Server ??= _servers.Locate(call);

    /// <summary>Makes one attempt. Any error is returned in the task.</summary>
    private Task<TReply> AttemptAsync<TState, TReply>(TimeSpan deadline, TState state, Func<IConnectionMultiplexer, TState, Task<TReply>> send)
    {
        try
        {
            var opening = connection.OpenAsync();
            if (!opening.IsCompletedSuccessfully)
                return ConnectAndSendAsync(opening, deadline, state, send);

            RefreshCapabilities(opening.Result);
            ThrowIfLate(clock.Now, deadline);
            return send(opening.Result, state);
        }
        catch (Exception error)
        {
            return Task.FromException<TReply>(error);
        }
    }

    private void ReportReply(RedisCall call)
    {
        if (Availability.HasOutage)
            Availability.OnReply(GetServer(call), call);
    }

    /// <summary>Reports an error after which the call is retried, and returns its description.</summary>
    /// <param name="call">The call.</param>
    /// <param name="error">The error.</param>
    /// <param name="change">A task that has completed if a connection has changed since the start of the attempt.</param>
    private string ReportTransientError(RedisCall call, Exception error, Task change)
    {
        if (ServerErrors.IsWrongServer(error))
            connection.SearchForPrimary();

        var reason = connection.Diagnosis ?? ServerErrors.Describe(error, call.Script);
        LastTransientError = reason;
        var (server, state) = _servers.Classify(call, error);
        Availability.OnFailure(server, call, state, reason);
        if (change.IsCompleted)
            Availability.ProbeNow();
        return reason;
    }

    private void ReportFailure(RedisCall call, StoreFailure failure)
    {
        if (failure.MayHaveRun)
            connection.OnNoReply();

        // An attempt can stop waiting before the deadline of its call, and the network might just be slow.
        var hasMissedDeadline = failure.InnerException is TimeoutException && GetRemaining(call.Deadline) <= GatedCall.MinAttemptTime;
        if (failure.IsPermanent)
            ReportReply(call);
        else
            ReportNoReply(GetServer(call), call, failure, hasMissedDeadline);
    }

    private void ReportNoReply(ServerId server, RedisCall? call, StoreFailure failure, bool hasMissedDeadline)
    {
        // If a call is redirected to a disconnected shard, the client queues it, and later fails it as if its connection had been reset.
        if (_servers.IsDisconnectedShard(server))
            Availability.OnFailure(server, call, AvailabilityState.Unreachable, failure.Message);
        else if (hasMissedDeadline && server != ServerId.Unknown)
            Availability.OnFailure(server, call, AvailabilityState.Unresponsive, failure.Message);
        else if (call is not null)
            Availability.OnInconclusive(call);
    }

    /// <summary>Pauses briefly, or until a connection changes. A closed client fails every call immediately, so retries would otherwise spin.</summary>
    private async Task PauseAfterBrokenCallAsync(Task change, TimeSpan deadline)
    {
        var remaining = GetRemaining(deadline);
        var delay = remaining < BrokenCallPause ? remaining : BrokenCallPause;
        await change.WaitAsync(delay, clock.Provider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
