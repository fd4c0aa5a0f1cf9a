using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Contention;

/// <summary>Determines the outcome of an acquire call whose reply was lost. The acquire call itself is never retried.</summary>
internal static class LostReplyRecovery
{
    /// <summary>
    /// Returns the result of <paramref name="query"/>, or the default value if there's none by the deadline. In that case, the caller receives the
    /// failure of the acquire call.
    /// </summary>
    /// <param name="query">Queries Redis for the fencing token of the lease ID. It must be safe to retry.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="deadline">The deadline of the acquire call.</param>
    public static async Task<TReply> FindTokenAsync<TReply>(Func<Task<TReply>> query, MonotonicClock clock, TimeSpan deadline)
        where TReply : struct
    {
        while (clock.Now < deadline - ScriptRunner.MinAttemptTime)
        {
            try
            {
                return await query().ConfigureAwait(false);
            }
            catch (Exception error)
            {
                if (error is not StoreFailure { MayHaveRun: true })
                    break;
            }
        }

        return default;
    }
}
