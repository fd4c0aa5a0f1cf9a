using RedisLocking.Availability;
using RedisLocking.Timing;

namespace RedisLocking.Scripting;

/// <summary>Retries an idempotent call whose reply was lost, so that a reset connection doesn't fail it.</summary>
internal static class LostReplyRetry
{
    /// <summary>Returns whether a call that has failed might have run, and has enough time left for another attempt.</summary>
    public static bool CanRetry(StoreFailure failure, MonotonicClock clock, TimeSpan deadline) =>
        failure.MayHaveRun && clock.Now < deadline - GatedCall.MinAttemptTime;

    /// <summary>Calls <paramref name="send"/> until Redis replies or the deadline passes.</summary>
    /// <param name="send">Sends the call once. A duplicate or delayed call must be harmless.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="deadline">The deadline that all attempts share.</param>
    /// <param name="isAmbiguous">Returns whether a previous attempt might have caused a reply. After a lost reply, such a reply is a failure.</param>
    /// <exception cref="StoreFailure">The call has failed. <see cref="StoreFailure.MayHaveRun"/> covers all attempts.</exception>
    public static async Task<TReply> RunAsync<TReply>(Func<Task<TReply>> send, MonotonicClock clock, TimeSpan deadline, Predicate<TReply>? isAmbiguous = null)
    {
        StoreFailure? lostReply = null;
        while (true)
        {
            TReply reply;
            try
            {
                reply = await send().ConfigureAwait(false);
            }
            catch (StoreFailure failure)
            {
                if (CanRetry(failure, clock, deadline))
                {
                    lostReply = failure;
                    continue;
                }

                if (lostReply is not null)
                    throw failure.WithUnknownOutcome();
                throw;
            }

            if (lostReply is not null && isAmbiguous?.Invoke(reply) is true)
                throw lostReply;
            return reply;
        }
    }
}
