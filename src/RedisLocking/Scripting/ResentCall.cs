using System.Runtime.ExceptionServices;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// A script call that is sent again while it has no answer, because an answer can be lost without an error. The network may also
/// just be slow, so the answer to any copy counts. Attempts must not overlap.
/// </summary>
/// <param name="resender">Has the connection and the times.</param>
/// <param name="script">The script.</param>
/// <param name="fill">Returns its keys. Gets whether the server is a Cluster.</param>
internal sealed class ResentCall(ScriptResender resender, RedisScript script, Func<bool, RedisKey[]> fill)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly ScriptRunner _runner = resender.Runner;
    private readonly List<Task<RedisResult>> _copies = [];
    private IConnectionMultiplexer? _client;
    private TimeSpan _nextCopyAt;
    private bool _hasReachedClient;
    private ArgumentException? _invalidKeys;

    /// <summary>Whether a client that still has a copy gets no other, because each copy would cost Redis much memory.</summary>
    public bool IsLarge { get; init; }

    /// <summary>Called with the answer of each copy that is sent.</summary>
    public Action<Task>? OnSent { get; init; }

    /// <summary>Whether an attempt has ended without an answer, so that a copy may have run, or may still run.</summary>
    public bool MayHaveRun { get; private set; }

    /// <summary>Whether a copy waits for its answer.</summary>
    public bool IsInFlight => _copies.Exists(copy => !copy.IsCompleted);

    /// <summary>Whether the last attempt was refused, so that another one is of no use.</summary>
    public bool IsRefused { get; private set; }

    private TimeSpan Now => _runner.Clock.Now;

    /// <summary>Makes attempts until there is an answer, or the operation deadline has passed.</summary>
    /// <exception cref="StoreFailure">No answer until the deadline, or an error as the answer.</exception>
    public async Task<RedisResult> RunAsync(RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var deadline = Now + resender.OperationDeadline;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var attempt = AttemptAsync(arguments, deadline);
            try
            {
                return await attempt.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (StoreFailure) when (!IsRefused && deadline - Now > ScriptRunner.TooShort)
            {
                // There is time for another attempt.
            }
            catch (OperationCanceledException)
            {
                MayHaveRun = true;
                attempt.IgnoreFailure();
                throw;
            }
        }
    }

    /// <summary>Sends a copy if one is due, and waits for the time of one attempt, but not beyond the deadline.</summary>
    /// <exception cref="StoreFailure">No answer in this time, or an error as the answer.</exception>
    /// <exception cref="ArgumentException">The keys cannot be used on this server.</exception>
    public async Task<RedisResult> AttemptAsync(RedisValue[] arguments, TimeSpan deadline)
    {
        var until = Shorter(Now + resender.AttemptTime, deadline);
        _hasReachedClient = false;
        try
        {
            return await _runner.RunAsync(
                (Call: this, Arguments: arguments, Until: until), static (client, attempt) => attempt.Call.AskAsync(client, attempt.Arguments, attempt.Until), until, script).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            if (_invalidKeys is not null)
                ExceptionDispatchInfo.Throw(_invalidKeys);
            var left = until - Now;
            var isUnanswered = failure.MayHaveRun && _hasReachedClient;
            var failsAgain = MayHaveRun && isUnanswered;
            MayHaveRun |= isUnanswered;
            IsRefused = failure.IsLasting || (!isUnanswered && left > ScriptRunner.TooShort);

            // A client that fails every call at once must not keep a core busy.
            if (failsAgain && left > ScriptRunner.TooShort)
                await Task.Delay(Shorter(left, RetryPause), _runner.Clock.Provider).ConfigureAwait(false);
            throw;
        }
        finally
        {
            _copies.ForEach(AbandonedTasks.IgnoreFailure);
        }
    }

    private async Task<RedisResult> AskAsync(IConnectionMultiplexer client, RedisValue[] arguments, TimeSpan until)
    {
        // A new client may have a new primary. A refusal by the former one says nothing about the copy that the new one gets.
        _copies.RemoveAll(copy => client != _client || copy.IsFaulted || copy.IsCanceled);
        (_client, _hasReachedClient) = (client, true);
        if (_copies.Count == 0 || (!IsLarge && Now >= _nextCopyAt && !_copies.Exists(copy => copy.IsCompleted)))
            Send(client, arguments, until, isUnknown: false);
        while (true)
        {
            var answered = await _runner.AnswerAsync(Task.WhenAny(_copies), until).ConfigureAwait(false);
            _copies.Remove(answered);
            try
            {
                return await answered.ConfigureAwait(false);
            }
            catch (RedisServerException error) when (ServerErrors.IsUnknownScript(error))
            {
                Send(client, arguments, until, isUnknown: true);
            }
        }
    }

    private void Send(IConnectionMultiplexer client, RedisValue[] arguments, TimeSpan until, bool isUnknown)
    {
        var (keys, database) = (FillKeys(), client.GetDatabase());
        _runner.ThrowIfLate(Now, until);

        // Every second attempt sends a copy, even if a timer fires a little early.
        _nextCopyAt = Now + (1.5 * resender.AttemptTime);
        _copies.Add(isUnknown || resender.ClaimFirstUse(script)
            ? database.ExecuteAsync("EVAL", ScriptRunner.Eval(script, keys, arguments), ScriptRunner.OnPrimary)
            : database.ScriptEvaluateAsync(script.Hash, keys, arguments, ScriptRunner.OnPrimary));
        OnSent?.Invoke(_copies[^1]);
    }

    // The runner would take the caller's mistake for a failure of the client.
    private RedisKey[] FillKeys()
    {
        var isCluster = _runner.IsCluster();
        try
        {
            return fill(isCluster);
        }
        catch (ArgumentException invalid)
        {
            _invalidKeys = invalid;
            throw new StoreFailure(invalid.Message, mayHaveRun: false, invalid);
        }
    }

    private static TimeSpan Shorter(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
