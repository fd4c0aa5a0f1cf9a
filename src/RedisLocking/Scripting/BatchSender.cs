using System.Runtime.CompilerServices;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Sends the batches for one script to Redis.</summary>
internal sealed class BatchSender(BatchedScript script, ScriptRunner runner)
{
    // The release script's reply for a released lock: 1, as an 8-byte big-endian integer.
    private static readonly RedisResult DeletedReply = RedisResult.Create((RedisValue)new byte[] { 0, 0, 0, 0, 0, 0, 0, 1 });

    /// <summary>Sends a batch and returns the reply.</summary>
    /// <exception cref="StoreFailure">The batch wasn't run before its deadline.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RedisResult> SendAsync(ScriptBatch batch)
    {
        var multiplexer = await runner.OpenAsync(batch.Deadline).ConfigureAwait(false);
        var now = runner.Clock.Now;
        runner.ThrowIfLate(now, batch.Deadline);
        if (!script.InBackground)
            multiplexer = runner.Connection.SelectClient(multiplexer);

        // Use the native command only for a single lock. For multiple locks, one script call is cheaper than one command per lock.
        if (script.Script.IsDeleteIfEqual && runner.Delete is { IsAvailable: true } delete && batch.OnlyCall is { IsProbablyUnmarked: true } only)
        {
            batch.IsSent = true;
            var isDeleted = await delete.TryDeleteAsync(multiplexer, only.Keys.LockBytes, only.Id).ConfigureAwait(false);
            if (isDeleted)
            {
                runner.OnReplyReceived();
                return DeletedReply;
            }

            now = runner.Clock.Now;
            runner.ThrowIfLate(now, batch.Deadline);
        }

        var cluster = runner.IsCluster();
        batch.Fill(runner, cluster, now);

        // If this thread was paused since the deadline check, the calls might have failed and now contain the IDs of their next attempts.
        if (batch.IsAbandoned)
            throw runner.CreateTimeoutFailure(mayHaveRun: false);
        batch.IsSent = true;
        if (script.Script.ChecksMembership && (cluster || runner.Identity.IsReadByClient))
            return await SendThroughRunnerAsync(batch, cluster).ConfigureAwait(false);

        var database = multiplexer.GetDatabase();
        try
        {
            RedisResult reply;
            if (script.InBackground)
                reply = await SendWithoutThreadPool(database, batch);
            else
                reply = await BlockedThread.Relay(Evaluate(database, batch.Keys, batch.Arguments)).ConfigureAwait(false);
            runner.OnReplyReceived();
            return reply;
        }
        catch (Exception error) when (script.InBackground && ServerErrors.IsUnknownScript(error))
        {
            // Send the script text directly, because the runner needs the thread pool. If this fails, the lease retries its renewal.
            runner.ThrowIfLate(runner.Clock.Now, batch.Deadline);
            var eval = ScriptRunner.GetEvalArguments(script.Script, batch.Keys, batch.Arguments);
            return await new ReaderAwaitable(database.ExecuteAsync("EVAL", eval, ScriptRunner.OnPrimary));
        }
        catch (Exception error) when (CanRetry(error))
        {
            // The runner loads the script, waits until the server is ready, reads INFO for the script, or adds the flag for undeclared keys.
            return await SendThroughRunnerAsync(batch, cluster).ConfigureAwait(false);
        }
        catch (Exception error) when (!cluster && ServerErrors.IsCrossSlot(error))
        {
            runner.Connection.Cluster.SetResult(isCluster: true);
            throw StoreFailure.SlotsChanged();
        }
    }

    /// <summary>Determines whether the error means that the script had no effect and that the runner can resolve the cause.</summary>
    private bool CanRetry(Exception error) =>
        ServerErrors.IsUnknownScript(error)
        || ServerErrors.IsTransient(error)
        || ServerErrors.NeedsServerIdentity(error)
        || script.Script.NeedsFlag(error.Message);

    // Copy the keys and arguments. If the runner times out, the client might still send the call after the batch was reused for other calls.
    private Task<RedisResult> SendThroughRunnerAsync(ScriptBatch batch, bool cluster)
    {
        var keys = batch.Keys.ToArray();
        var arguments = batch.Arguments.ToArray();
        return runner.RunAsync(script.Script, isCluster => isCluster == cluster ? keys : throw StoreFailure.SlotsChanged(), arguments, batch.Deadline);
    }

    private Task<RedisResult> Evaluate(IDatabase database, RedisKey[] keys, RedisValue[] arguments) =>
        database.ScriptEvaluateAsync(script.Script.Hash, keys, arguments, ScriptRunner.OnPrimary);

    /// <summary>
    /// Sends a background call and awaits its reply, even if all thread pool threads are blocked. In that case, only the spare
    /// client can receive a reply.
    /// </summary>
    private ReaderAwaitable SendWithoutThreadPool(IDatabase database, ScriptBatch batch)
    {
        if (runner.Connection.Spare is not { } spare)
            return new ReaderAwaitable(Evaluate(database, batch.Keys, batch.Arguments));

        // Copy the keys and arguments, because the batch is reused after the first reply, and the other client might not have sent its call yet.
        var keys = batch.Keys.ToArray();
        var arguments = batch.Arguments.ToArray();
        var call = Evaluate(database, keys, arguments);
        var firstReply = HedgedCall.RunAsync(
            call,
            () => spare.ConnectedClient?.GetDatabase()
                .ExecuteAsync("EVAL", ScriptRunner.GetEvalArguments(script.Script, keys, arguments), ScriptRunner.OnPrimary),
            runner.Clock,
            batch.Deadline);
        return new ReaderAwaitable(firstReply);
    }
}
