using System.Runtime.CompilerServices;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>Sends batches of one script to Redis.</summary>
internal sealed class BatchSender(BatchedScript script, ScriptRunner runner)
{
    private static readonly RedisResult Deleted = RedisResult.Create((RedisValue)new byte[] { 0, 0, 0, 0, 0, 0, 0, 1 });

    /// <exception cref="StoreFailure">The batch was not run before its deadline.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RedisResult> SendAsync(ScriptBatch batch)
    {
        var multiplexer = await runner.OpenAsync(batch.Deadline).ConfigureAwait(false);
        var now = runner.Clock.Now;
        runner.ThrowIfLate(now, batch.Deadline);
        if (!script.InBackground)
            multiplexer = runner.Connection.ForThisThread(multiplexer);

        // For several locks, one script call costs less than a command for each.
        if (script.Script.IsDeleteIfEqual && runner.Delete is { IsAvailable: true } delete && batch.OnlyCall is { IsProbablyUnmarked: true } only)
        {
            batch.IsSent = true;
            if (await delete.TryAsync(multiplexer, only.Keys.LockBytes, only.Id).ConfigureAwait(false))
            {
                runner.OnAnswered();
                return Deleted;
            }

            now = runner.Clock.Now;
            runner.ThrowIfLate(now, batch.Deadline);
        }

        var cluster = runner.IsCluster();
        batch.Fill(runner, cluster, now);

        // If this thread was paused since the check, the calls may have failed and now have the ids of their next attempts.
        if (batch.IsAbandoned)
            throw runner.NotInTime(mayHaveRun: false);
        batch.IsSent = true;
        if (script.Script.ChecksMembership && (cluster || runner.Identity.IsReadOutside))
            return await ThroughRunnerAsync(batch, cluster).ConfigureAwait(false);

        var database = multiplexer.GetDatabase();
        try
        {
            var answer = script.InBackground
                ? await WithoutThreadPool(database, batch)
                : await BlockedThread.Relay(Evaluate(database, batch.Keys, batch.Arguments)).ConfigureAwait(false);
            runner.OnAnswered();
            return answer;
        }
        catch (Exception error) when (script.InBackground && ServerErrors.IsUnknownScript(error))
        {
            // Same as below, but without the thread pool. If this fails, the lease tries again.
            runner.ThrowIfLate(runner.Clock.Now, batch.Deadline);
            return await new ReaderAwaitable(database.ExecuteAsync("EVAL", ScriptRunner.Eval(script.Script, batch.Keys, batch.Arguments), ScriptRunner.OnPrimary));
        }
        catch (Exception error) when (ServerErrors.IsUnknownScript(error) || ServerErrors.IsPassing(error) || ServerErrors.AsksForIdentity(error) || script.Script.NeedsFlag(error.Message))
        {
            // The script can be sent again. The runner loads it, waits until the server is ready, reads INFO for it, or adds the flag.
            return await ThroughRunnerAsync(batch, cluster).ConfigureAwait(false);
        }
        catch (Exception error) when (!cluster && ServerErrors.IsCrossSlot(error))
        {
            runner.Connection.Cluster.Learn(isCluster: true);
            throw StoreFailure.OfChangedSlots();
        }
    }

    // If the runner gives up, the client may still have to send the call while the batch is filled with other calls. The call
    // therefore gets its own keys and arguments.
    private Task<RedisResult> ThroughRunnerAsync(ScriptBatch batch, bool cluster)
    {
        var (keys, arguments) = (batch.Keys.ToArray(), batch.Arguments.ToArray());
        return runner.RunAsync(script.Script, isCluster => isCluster == cluster ? keys : throw StoreFailure.OfChangedSlots(), arguments, batch.Deadline);
    }

    private Task<RedisResult> Evaluate(IDatabase database, RedisKey[] keys, RedisValue[] arguments) =>
        database.ScriptEvaluateAsync(script.Script.Hash, keys, arguments, ScriptRunner.OnPrimary);

    /// <summary>Sends a renewal and awaits it, also if all threads of the thread pool are blocked. Then only the spare client answers.</summary>
    private ReaderAwaitable WithoutThreadPool(IDatabase database, ScriptBatch batch)
    {
        if (runner.Connection.Spare is not { } spare)
            return new ReaderAwaitable(Evaluate(database, batch.Keys, batch.Arguments));

        // Copied, because the first answer frees the batch for other calls, and the other client may not have sent its call yet.
        var (keys, arguments) = (batch.Keys.ToArray(), batch.Arguments.ToArray());
        var call = Evaluate(database, keys, arguments);
        return new ReaderAwaitable(RepeatedCall.AnswerAsync(
            call, () => spare.Connected?.GetDatabase().ExecuteAsync("EVAL", ScriptRunner.Eval(script.Script, keys, arguments), ScriptRunner.OnPrimary), runner.Clock, batch.Deadline));
    }
}
