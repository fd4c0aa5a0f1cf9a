using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Runs a script on Redis, once and within a deadline. A call that has certainly not run is sent again while there is time. A
/// call that may have run is never sent again. Whatever the client throws, the caller gets a <see cref="StoreFailure"/>.
/// </summary>
internal sealed partial class ScriptRunner(RedisConnection connection, KeySpace keys, MonotonicClock clock)
{
    /// <summary>Without this flag, the client sends scripts to a replica while it knows no primary, and a replica may return outdated data.</summary>
    public const CommandFlags OnPrimary = CommandFlags.DemandMaster;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <summary>An attempt would probably get no answer within this time, and it would be unknown whether it has run.</summary>
    public static readonly TimeSpan TooShort = TimeSpan.FromMilliseconds(5);

    public RedisConnection Connection => connection;

    public KeySpace Keys => keys;

    public MonotonicClock Clock => clock;

    /// <summary>Decides when calls are sent whose answers are awaited.</summary>
    public BatchScheduler Scheduler { get; } = new(connection.Cluster, clock, BatchScheduler.MaxInFlight);

    /// <summary>Runs the scripts that must know on which server they run.</summary>
    public ServerIdentity Identity => LazyInitializer.EnsureInitialized(ref field, () => new ServerIdentity(this));

    /// <summary>The server's own compare-and-delete. Null if no script of this runner can use it.</summary>
    public NativeDelete? Delete { get; init; }

    /// <summary>Called with the remaining time when a slot of a Cluster is held off.</summary>
    public Action<TimeSpan>? OnSlotHeldOff { get; set; }

    /// <summary>Why a Cluster is refused. Null if it is supported.</summary>
    public string? WhyNoCluster { get; init; }

    /// <summary>Why the last attempt to connect or to run a script failed temporarily. Null after an answer.</summary>
    public string? WhyNoAnswer { get; private set; }

    /// <summary>Runs the script until <paramref name="deadline"/>.</summary>
    /// <param name="script">The script.</param>
    /// <param name="fill">Returns its keys. Gets whether the server is a Cluster.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="deadline">When to give up, on <see cref="Clock"/>.</param>
    /// <exception cref="StoreFailure">No answer until the deadline, or an error as the answer.</exception>
    public Task<RedisResult> RunAsync(RedisScript script, Func<bool, RedisKey[]> fill, RedisValue[] arguments, TimeSpan deadline) => RunAsync(
        (Runner: this, Script: script, Fill: fill, Arguments: arguments, Deadline: deadline),
        static (multiplexer, call) => call.Runner.SendFromThisThreadAsync(multiplexer, call.Script, call.Fill(call.Runner.IsCluster()), call.Arguments, call.Deadline),
        deadline, script);

    /// <summary>Same, but <paramref name="send"/> sends <paramref name="call"/> once per attempt. Errors name the files of <paramref name="script"/>.</summary>
    /// <exception cref="StoreFailure">No answer until the deadline, or an error as the answer.</exception>
    public Task<TAnswer> RunAsync<TCall, TAnswer>(TCall call, Func<IConnectionMultiplexer, TCall, Task<TAnswer>> send, TimeSpan deadline, RedisScript? script = null) =>
        RunAsync(call, send, deadline, script, needsLayout: true);

    private async Task<TAnswer> RunAsync<TCall, TAnswer>(TCall call, Func<IConnectionMultiplexer, TCall, Task<TAnswer>> send, TimeSpan deadline, RedisScript? script, bool needsLayout)
    {
        var began = clock.Now;
        string? passing = null;
        while (true)
        {
            // Read before the attempt, so that a connection that is restored in the meantime is noticed.
            var change = connection.NextChangeAsync();
            var wasCluster = connection.Cluster.IsKnownToBeCluster;
            try
            {
                var multiplexer = needsLayout ? await OpenAsync(deadline).ConfigureAwait(false) : await ConnectAsync(deadline).ConfigureAwait(false);
                ThrowIfLate(clock.Now, deadline);
                var answer = await send(multiplexer, call).ConfigureAwait(false);
                OnAnswered();
                return answer;
            }
            catch (Exception error) when (ServerErrors.IsPassing(error))
            {
                WhyNoAnswer = passing = Passing(error, script);
            }
            catch (Exception error) when (!wasCluster && ServerErrors.IsCrossSlot(error))
            {
                connection.Cluster.Learn(isCluster: true);
                continue;
            }
            catch (Exception error)
            {
                var failure = ServerErrors.ToFailure(error, script);
                if (failure.MayHaveRun)
                    connection.OnUnanswered();

                // A broken client fails each call at once, and callers that repeat theirs would spin.
                if (failure.MayHaveRun && error is not (RedisException or TimeoutException))
                    await PauseAsync(change, deadline).ConfigureAwait(false);

                // The last repetition has only moments left, and its timeout must not hide why the call was repeated.
                var why = error is TimeoutException && passing is not null ? $"{failure.Message}; before that, {passing}" : failure.Message;
                throw new StoreFailure(why, failure.MayHaveRun, error)
                {
                    OfLock = failure.OfLock,
                    IsOtherKind = failure.IsOtherKind,
                    IsSessionOver = failure.IsSessionOver,
                    IsLasting = failure.IsLasting,
                };
            }

            await PauseAsync(change, deadline, deadline - began, passing).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the server is a Cluster. This is known after <see cref="OpenAsync"/>.</summary>
    /// <exception cref="StoreFailure">It is one, but a Cluster is not supported here.</exception>
    public bool IsCluster()
    {
        var cluster = connection.Cluster.IsKnownToBeCluster;
        return cluster && WhyNoCluster is { } why ? throw new StoreFailure(why, mayHaveRun: false, innerException: null) { IsLasting = true } : cluster;
    }

    /// <summary>The key of the last token that a script can use together with this lock.</summary>
    public RedisKey CounterOf(LockName name, bool cluster) => cluster && connection.Cluster.NeedsEqualTags ? keys.TokenOfLock(name) : keys.Token(name, cluster);

    /// <summary>Call it before anything is sent. After the deadline, the caller may already have cleaned up or asked again.</summary>
    /// <exception cref="StoreFailure">The deadline has passed.</exception>
    public void ThrowIfLate(TimeSpan now, TimeSpan deadline)
    {
        if (now >= deadline)
            throw NotInTime(mayHaveRun: false);
    }

    public StoreFailure NotInTime(bool mayHaveRun) => new(WhyNoAnswer ?? connection.Diagnosis ?? ServerErrors.NoAnswer, mayHaveRun, innerException: null);

    /// <summary>Called when a script has returned an answer.</summary>
    public void OnAnswered() => WhyNoAnswer = null;

    private Task<RedisResult> SendFromThisThreadAsync(IConnectionMultiplexer first, RedisScript script, RedisKey[] keys, RedisValue[] arguments, TimeSpan deadline)
    {
        var client = connection.ForThisThread(first);
        var answer = SendAsync(client, script, keys, arguments, deadline);

        // A waiter's next call must not overtake its leave and find its own place, whichever client sends it. A leave can be repeated.
        return connection.Spare is { HasReplaced: true } spare && script.IsLeave && (client == first ? spare.Replacing(first) : first) is { } other
            ? EitherLeaveAsync(answer, SendAsync(other, script, keys, arguments, deadline))
            : answer;
    }

    // Only the call that runs first finds the id.
    private static async Task<RedisResult> EitherLeaveAsync(Task<RedisResult> call, Task<RedisResult> copy)
    {
        copy.IgnoreFailure();
        var answer = await call.ConfigureAwait(false);
        return (long)answer == 1 ? answer : await copy.ConfigureAwait(false);
    }

    private Task<RedisResult> SendAsync(IConnectionMultiplexer multiplexer, RedisScript script, RedisKey[] keys, RedisValue[] arguments, TimeSpan deadline) =>
        script.ChecksMembership ? SendAsMemberAsync(multiplexer, script, keys, arguments, deadline) : SendWithFlagIfNeededAsync(multiplexer, script, keys, arguments, deadline);

    private async Task<RedisResult> SendWithFlagIfNeededAsync(IConnectionMultiplexer multiplexer, RedisScript script, RedisKey[] keys, RedisValue[] arguments, TimeSpan deadline)
    {
        try
        {
            return await EvaluateAsync(multiplexer, script, keys, arguments, deadline).ConfigureAwait(false);
        }
        catch (RedisServerException error) when (script.NeedsFlag(error.Message))
        {
            ThrowIfLate(clock.Now, deadline);
            return await EvaluateAsync(multiplexer, script.Flagged, keys, arguments, deadline).ConfigureAwait(false);
        }
    }

    private async Task<RedisResult> SendAsMemberAsync(IConnectionMultiplexer multiplexer, RedisScript script, RedisKey[] keys, RedisValue[] arguments, TimeSpan deadline)
    {
        // The marks lie beside the counter, so each new name would wait.
        if (connection.Cluster.NeedsEqualTags)
            throw new StoreFailure("RestartHoldOff needs a server that has one shard, or the hash slots of Redis Cluster; this one has a hash of its own", mayHaveRun: false, innerException: null) { IsLasting = true };

        try
        {
            return await Identity.RunAsync(multiplexer, keys[0], arguments, all => EvaluateAsync(multiplexer, script, keys, all, deadline), deadline).ConfigureAwait(false);
        }
        catch (RedisServerException error) when (connection.Cluster.IsKnownToBeCluster && ServerErrors.HeldOffFor(error.Message) is { } left)
        {
            OnSlotHeldOff?.Invoke(left);
            throw;
        }
    }

    private async Task<RedisResult> EvaluateAsync(IConnectionMultiplexer multiplexer, RedisScript script, RedisKey[] keys, RedisValue[] arguments, TimeSpan deadline)
    {
        var database = multiplexer.GetDatabase();
        try
        {
            return await AnswerAsync(database.ScriptEvaluateAsync(script.Hash, keys, arguments, OnPrimary), deadline).ConfigureAwait(false);
        }
        catch (RedisServerException error) when (ServerErrors.IsUnknownScript(error))
        {
            // EVAL also caches the script. This happens only after a restart or a SCRIPT FLUSH, or if Redis 7.4 or later has evicted the script.
            ThrowIfLate(clock.Now, deadline);
            return await AnswerAsync(database.ExecuteAsync("EVAL", Eval(script, keys, arguments), OnPrimary), deadline).ConfigureAwait(false);
        }
    }

    /// <summary>Waits for the answer until the deadline.</summary>
    /// <exception cref="TimeoutException">There was no answer.</exception>
    public async Task<TAnswer> AnswerAsync<TAnswer>(Task<TAnswer> answer, TimeSpan deadline)
    {
        PoolProbe.Send();
        answer = BlockedThread.Relay(answer);
        try
        {
            return await answer.WaitAsync(Left(deadline), clock.Provider).ConfigureAwait(false);
        }
        finally
        {
            if (!answer.IsCompleted)
                answer.IgnoreFailure();
        }
    }

    private string Passing(Exception error, RedisScript? script = null)
    {
        if (ServerErrors.IsElsewhere(error))
            connection.LookForPrimary();
        return connection.Diagnosis ?? ServerErrors.Explain(error, script);
    }

    private async Task PauseAsync(Task change, TimeSpan deadline)
    {
        if (Left(deadline) is var left && left > TimeSpan.Zero)
            await Task.WhenAny(Task.Delay(left < RetryPause ? left : RetryPause, clock.Provider), change).ConfigureAwait(false);
    }

    private async Task PauseAsync(Task change, TimeSpan deadline, TimeSpan timeout, string why)
    {
        await PauseAsync(change, deadline).ConfigureAwait(false);
        if (Left(deadline) <= TooShort)
            throw new StoreFailure($"{why}, for {timeout.TotalSeconds:0.###} s", mayHaveRun: false, innerException: null);
    }

    private TimeSpan Left(TimeSpan deadline) => deadline - clock.Now is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    /// <summary>The arguments of EVAL.</summary>
    public static ICollection<object> Eval(RedisScript script, RedisKey[] keys, RedisValue[] arguments) =>
        (object[])[script.Text, keys.Length, .. keys.Cast<object>(), .. arguments.Cast<object>()];
}
