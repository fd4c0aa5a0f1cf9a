using RedisLocking.Scripting;
using RedisLocking.Timing;

namespace RedisLocking.Contention;

/// <summary>Finds the outcome of an acquire that got no answer. The acquire itself is never sent again.</summary>
internal static class LostAnswer
{
    /// <summary>Returns the answer to the question. Returns the default if there is none until the deadline: the caller then gets the failure of the acquire.</summary>
    /// <param name="question">Asks Redis for the token of the acquire's id. It can be repeated.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="deadline">The deadline of the acquire.</param>
    public static async Task<TAnswer> FindTokenAsync<TAnswer>(Func<Task<TAnswer>> question, MonotonicClock clock, TimeSpan deadline)
        where TAnswer : struct
    {
        while (clock.Now < deadline - ScriptRunner.TooShort)
        {
            try
            {
                return await question().ConfigureAwait(false);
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
