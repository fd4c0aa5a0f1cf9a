using System.Runtime.ExceptionServices;
using RedisLocking.Availability;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Represents a script call that is resent until it receives a reply, because a reply can be lost without an error. Each transmission is called a
/// copy. An attempt sends a copy if one is due, and waits for a limited time. The network might just be slow, so the reply to any copy is accepted.
/// The caller must not start an attempt while another is running.
/// </summary>
/// <remarks>
/// Copies of a large call would congest a slow connection, and fill the memory of a stalled server. Such a call is followed by a small <em>route check</em>
/// for the same key instead. Redis replies in order, so if the check completes first, the client has switched to another server, and a copy is needed.
/// </remarks>
/// <param name="resender">Provides the connection and the timeouts.</param>
/// <param name="script">The script.</param>
/// <param name="getKeys">Returns the script's keys, given whether the server is a Cluster.</param>
internal sealed class ResentCall(ScriptResender resender, ServerScript script, Func<bool, RedisKey[]> getKeys)
{
    // The total size of the arguments above which a call is large. Redis reads from a connection in chunks of this size.
    private const int MaxSmallCallBytes = 16 * 1024;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly ScriptRunner _runner = resender.Runner;
    private readonly List<Task<RedisResult>> _copies = [];
    private IConnectionMultiplexer? _client;
    private TimeSpan _nextCopyAt;
    private Task? _routeCheck;
    private TimeSpan _nextRouteCheckAt;
    private ArgumentException? _invalidKeysError;

    // The time at which the current attempt stops waiting for a reply.
    private TimeSpan _waitsUntil;

    /// <summary>Gets a value indicating whether the call is treated as large regardless of its arguments.</summary>
    public bool IsLarge { get; init; }

    /// <inheritdoc cref="RedisCall.Extender"/>
    public IDeadlineExtender? Extender { get; init; }

    /// <summary>Gets a callback that receives the task of each copy that is sent.</summary>
    public Action<Task>? OnSent { get; init; }

    /// <summary>Gets a value indicating whether an attempt completed without a reply, so that a copy might have run or might still run.</summary>
    public bool MayHaveRun { get; private set; }

    /// <summary>Gets a value indicating whether a copy is waiting for its reply.</summary>
    public bool IsInFlight => _copies.Exists(copy => !copy.IsCompleted);

    /// <summary>Gets a value indicating whether the last attempt was rejected, so that retrying wouldn't help.</summary>
    public bool IsRejected { get; private set; }

    /// <summary>Gets a value indicating whether the last attempt's time is over. If that attempt has just succeeded, its reply waited for a thread.</summary>
    public bool IsAttemptOverdue => Now > _waitsUntil;

    private TimeSpan Now => _runner.Clock.Now;

    /// <summary>Retries the call until it receives a reply or the operation deadline passes.</summary>
    /// <exception cref="StoreFailure">Redis didn't respond before the deadline, or it returned an error.</exception>
    public async Task<RedisResult> RunAsync(RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var originalDeadline = Now + resender.OperationDeadline;
        var deadline = originalDeadline;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var attempt = AttemptAsync(arguments, deadline, isNeeded: () => !cancellationToken.IsCancellationRequested);
            CallResult<RedisResult> result;
            try
            {
                result = await attempt.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                MayHaveRun = true;
                attempt.IgnoreFailure();
                throw;
            }

            if (result.Failure is not { } failure || IsRejected)
                return result.GetReply();
            if (deadline - Now > GatedCall.MinAttemptTime)
                continue;

            var extendedDeadline = failure.MayBeLocal ? Extender?.ExtendDeadline(originalDeadline) : null;
            deadline = extendedDeadline ?? throw failure;
        }
    }

    /// <summary>
    /// Sends a copy if one is due, and waits for the duration of one attempt, but not beyond the deadline. During an outage, the attempt first waits
    /// for the server.
    /// </summary>
    /// <param name="arguments">The script's arguments.</param>
    /// <param name="deadline">The deadline of the call.</param>
    /// <param name="isNeeded">Returns false to stop waiting for the server.</param>
    /// <exception cref="ArgumentException">The keys can't be used on this server.</exception>
    public async Task<CallResult<RedisResult>> AttemptAsync(RedisValue[] arguments, TimeSpan deadline, Func<bool> isNeeded)
    {
        var opensUntil = Min(Now + resender.AttemptTimeout, deadline);
        var opened = await _runner.TryOpenAsync(opensUntil).ConfigureAwait(false);
        if (opened.Failure is { } openFailure)
        {
            // The runner retries transient errors until the time is up. If it fails sooner, the client can't be created.
            IsRejected = openFailure.IsPermanent || opensUntil - Now > GatedCall.MinAttemptTime;
            return new(openFailure);
        }

        DiscardUnusableCopies(opened.GetReply());
        var call = new RedisCall(script, GetKeys, deadline) { IsInFlight = _copies.Count > 0, IsNeeded = isNeeded };
        var result = await _runner.TryRunAsync(
            call,
            (Call: this, Arguments: arguments, Deadline: deadline),
            static (client, state) => state.Call.SendAndWaitAsync(client, state.Arguments, state.Deadline)).ConfigureAwait(false);
        foreach (var copy in _copies)
            copy.IgnoreFailure();
        if (result.Failure is { } failure)
            await HandleFailureAsync(failure).ConfigureAwait(false);
        return result;
    }

    private Task HandleFailureAsync(StoreFailure failure)
    {
        if (_invalidKeysError is not null)
            ExceptionDispatchInfo.Throw(_invalidKeysError);

        var isReplyLostAgain = MayHaveRun && failure.MayHaveRun;
        MayHaveRun |= failure.MayHaveRun;
        IsRejected = failure.IsPermanent;

        // Pause, so that a client that fails every call immediately doesn't cause a busy loop.
        var remaining = _waitsUntil - Now;
        if (isReplyLostAgain && remaining > GatedCall.MinAttemptTime)
            return Task.Delay(Min(remaining, RetryPause), _runner.Clock.Provider);
        return Task.CompletedTask;
    }

    // A new client might be connected to a new primary, and a rejection by the previous primary must not fail the call.
    private void DiscardUnusableCopies(IConnectionMultiplexer client)
    {
        _copies.RemoveAll(copy => client != _client || copy.IsFaulted || copy.IsCanceled);
        _client = client;
        if (_routeCheck is { IsCompleted: true })
            _copies.RemoveAll(static copy => !copy.IsCompleted);
    }

    private async Task<RedisResult> SendAndWaitAsync(IConnectionMultiplexer client, RedisValue[] arguments, TimeSpan deadline)
    {
        var until = Min(Now + resender.AttemptTimeout, deadline);
        _waitsUntil = until;
        DiscardUnusableCopies(client);
        if (IsCopyDue(arguments))
            Send(client, arguments, until, deadline);
        else if (Now >= _nextRouteCheckAt)
            SendRouteCheck(client);

        // Examine the copies even after a timeout, which a busy thread pool can report before a reply that has already arrived.
        Task replyOrTimeout = _runner.WaitForReplyAsync(Task.WhenAny(_copies), until);
        await replyOrTimeout.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var completed = _copies.Find(static copy => copy.IsCompleted) ?? throw new TimeoutException();
        _copies.Remove(completed);
        return await completed.ConfigureAwait(false);
    }

    private bool IsCopyDue(RedisValue[] arguments)
    {
        if (_copies.Count == 0)
            return true;

        var isLarge = IsLarge || arguments.Sum(static argument => argument.Length()) > MaxSmallCallBytes;
        if (isLarge || Now < _nextCopyAt)
            return false;

        var hasUnreadReply = _copies.Exists(copy => copy.IsCompleted);
        return !hasUnreadReply;
    }

    private void Send(IConnectionMultiplexer client, RedisValue[] arguments, TimeSpan until, TimeSpan deadline)
    {
        var evaluation = new ScriptEvaluation(_runner, client, script, GetKeys(_runner.IsCluster()), arguments);
        _runner.ThrowIfLate(Now, until);

        // Send a copy on every second attempt. The factor is 1.5 instead of 2, so that this also works if a timer fires slightly early.
        _nextCopyAt = Now + (1.5 * resender.AttemptTimeout);
        _nextRouteCheckAt = Now + resender.OperationDeadline;
        _routeCheck = null;
        var isFirstUse = resender.TryMarkFirstUse(script);
        var copy = isFirstUse ? evaluation.SendTextAsync() : evaluation.SendAsync(deadline);
        _copies.Add(copy);
        OnSent?.Invoke(copy);
    }

    private void SendRouteCheck(IConnectionMultiplexer client)
    {
        var keys = GetKeys(_runner.IsCluster());
        _nextRouteCheckAt = Now + resender.OperationDeadline;
        _routeCheck = client.GetDatabase().KeyExistsAsync(keys[0], ScriptRunner.OnPrimary);
        _routeCheck.IgnoreFailure();
    }

    // The runner would report an ArgumentException as a failure of the Redis client, so store the exception for AttemptAsync to rethrow.
    private RedisKey[] GetKeys(bool isCluster)
    {
        try
        {
            return getKeys(isCluster);
        }
        catch (ArgumentException invalid)
        {
            _invalidKeysError = invalid;
            throw new StoreFailure(invalid.Message, mayHaveRun: false, invalid);
        }
    }

    private static TimeSpan Min(TimeSpan first, TimeSpan second) => first < second ? first : second;
}
