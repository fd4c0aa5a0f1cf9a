using RedisLocking.Availability;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Optimistic.Calls;

/// <summary>
/// Sends batches to Redis, and resends them if a reply is lost. A write is still executed only once, because Redis stores its reply (see
/// <c>record.lua</c>). A read can safely be executed twice.
/// </summary>
internal sealed class CallSender(ScriptRunner runner, StoreKeys keys, TimeSpan operationDeadline)
{
    // The time, in milliseconds, for which Redis retains the reply to a write. It's longer than a packet of an abandoned call can remain in
    // the network, so Redis still recognizes a duplicate that arrives late.
    private static readonly RedisValue RecordTtl = (long)TimeSpan.FromMinutes(10).TotalMilliseconds;

    private readonly ScriptResender _resender = new(runner, operationDeadline);
    private readonly LanePool _lanes = new();

    /// <summary>Returns the replies in the order of the calls, or null if all calls have failed or were canceled.</summary>
    /// <param name="batch">The calls.</param>
    /// <param name="onSlow">A callback that runs before each further attempt while a previous attempt is still in flight.</param>
    public async Task<PartReply[]?> SendAsync(CallBatch batch, Action<CallBatch> onSlow)
    {
        // A lane is an ID under which Redis stores the number and reply of its latest write, to recognize a duplicate. Reads need none.
        var lane = batch.Kind.Writes ? _lanes.Rent() : null;
        try
        {
            return await SendAsync(batch, lane, onSlow).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // The keys are in different hash slots, or the reply has an unknown format. Pass the exception to the callers.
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

    private async Task<PartReply[]?> SendAsync(CallBatch batch, string? lane, Action<CallBatch> onSlow)
    {
        RedisValue callNumber = lane is null ? 0 : _lanes.NextNumber();
        var scriptCall = new ResentCall(_resender, batch.Script, isCluster => batch.BuildKeys(keys, isCluster, lane))
        {
            IsLarge = batch.IsLarge,
            OnSent = batch.OnSent,
        };
        StoreFailure? failure = null;
        while (true)
        {
            CompleteFailedOrCanceledCalls(batch, scriptCall, failure);

            // The reply to a previous attempt has a part for each call that was sent, so calls can be removed only if no attempt might have run.
            if (!scriptCall.MayHaveRun)
                batch.RemoveCompleted();
            if (batch.NextDeadline is not { } deadline)
                return null;
            if (scriptCall.IsInFlight)
                onSlow(batch);

            var result = await scriptCall.AttemptAsync(batch.BuildArguments(callNumber, RecordTtl), deadline, HasNoCallToCancel).ConfigureAwait(false);
            failure = result.Failure;
            if (failure is not null)
                continue;

            batch.WasReplyDelayed = scriptCall.IsAttemptOverdue;
            return PartReply.Split((RedisResult[])result.GetReply()!, batch.Calls.Count);
        }

        bool HasNoCallToCancel() =>
            MayHaveWritten(batch, scriptCall) || batch.Calls.All(static call => call.IsCompleted || !call.CancellationToken.IsCancellationRequested);
    }

    // A write that might have run can't be reported as canceled, so it continues until it gets a reply or fails.
    private static bool MayHaveWritten(CallBatch batch, ResentCall scriptCall) => scriptCall.MayHaveRun && batch.Kind.Writes;

    private void CompleteFailedOrCanceledCalls(CallBatch batch, ResentCall scriptCall, StoreFailure? failure)
    {
        var mayHaveWritten = MayHaveWritten(batch, scriptCall);
        foreach (var call in batch.Calls)
        {
            if (!mayHaveWritten && call.CancellationToken.IsCancellationRequested)
            {
                call.Cancel();
            }
            else if (scriptCall.IsRejected || IsOutOfTime(call))
            {
                var lastError = failure?.Message ?? runner.LastTransientError;
                call.OnFailure(new StoreUnavailableException(call.Name, lastError ?? ServerErrors.TimeoutReason, mayHaveWritten, failure));
            }
        }
    }

    private bool IsOutOfTime(StoreCall call) => call.Deadline - runner.Clock.Now <= GatedCall.MinAttemptTime;
}
