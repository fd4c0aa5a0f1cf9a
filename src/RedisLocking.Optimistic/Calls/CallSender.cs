using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Sends batches to Redis, and sends them again if an answer is lost. A call that changes something is still executed
/// only once, because Redis keeps its answer (see <c>record.lua</c>). A call that changes nothing can safely be executed
/// twice.
/// </summary>
internal sealed class CallSender(ScriptRunner runner, StoreKeys keys, TimeSpan operationDeadline)
{
    // Longer than a packet of an abandoned call can stay in the network.
    private static readonly RedisValue RecordTtl = (long)TimeSpan.FromMinutes(10).TotalMilliseconds;

    private readonly ScriptResender _resender = new(runner, operationDeadline);
    private readonly Lanes _lanes = new();

    /// <summary>Returns the answers in the order of the calls. Returns null if all calls were completed with an exception.</summary>
    /// <param name="batch">The calls.</param>
    /// <param name="onSlow">Called after each attempt that leaves the batch in flight.</param>
    public async Task<PartAnswer[]?> SendAsync(CallBatch batch, Action<CallBatch> onSlow)
    {
        var lane = batch.Kind.Writes ? _lanes.Take() : null;
        try
        {
            return await SendAsync(batch, lane, onSlow).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // Keys in two hash slots, or an answer in an unknown form. Pass it to the callers.
            foreach (var call in batch.Calls)
                call.OnFailure(failure);
            return null;
        }
        finally
        {
            if (lane is not null)
                _lanes.Return(lane);
        }
    }

    private async Task<PartAnswer[]?> SendAsync(CallBatch batch, string? lane, Action<CallBatch> onSlow)
    {
        RedisValue number = lane is null ? 0 : _lanes.NextNumber();
        var sending = new ResentCall(_resender, batch.Script, cluster => batch.KeysOf(keys, cluster, lane)) { IsLarge = batch.IsLarge, OnSent = batch.OnSent };
        StoreFailure? failure = null;
        while (true)
        {
            EndCallsThatAreOver(batch, sending, failure);

            // The answer to an earlier copy has a part for each call that was sent.
            if (!sending.MayHaveRun)
                batch.RemoveCompleted();
            if (batch.NextDeadline is not { } deadline)
                return null;
            if (sending.IsInFlight)
                onSlow(batch);

            try
            {
                var answer = await sending.AttemptAsync(batch.ArgumentsOf(number, RecordTtl), deadline).ConfigureAwait(false);
                return PartAnswer.Split((RedisResult[])answer!, batch.Calls.Count);
            }
            catch (StoreFailure known)
            {
                failure = known;
            }
        }
    }

    private void EndCallsThatAreOver(CallBatch batch, ResentCall sending, StoreFailure? failure)
    {
        var mayHaveHappened = sending.MayHaveRun && batch.Kind.Writes;
        foreach (var call in batch.Calls)
        {
            if (!mayHaveHappened && call.CancellationToken.IsCancellationRequested)
                call.Cancel();
            else if (sending.IsRefused || call.Deadline - runner.Clock.Now <= ScriptRunner.TooShort)
                call.OnFailure(new StoreUnavailableException(call.Name, failure?.Message ?? runner.WhyNoAnswer ?? ServerErrors.NoAnswer, mayHaveHappened, failure));
        }
    }
}
