using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Replaces a lock entry with another lease in Redis. The script is idempotent: a retry reports the outcome of the first run.</summary>
internal static class LeaseReplacement
{
    /// <param name="hold">The entry to replace. During the replacement, a rejected renewal doesn't indicate a loss.</param>
    /// <param name="run">Runs the script, which returns the fencing token of the new lease, or 0 if Redis no longer has the entry.</param>
    /// <param name="patience">The maximum time to retry.</param>
    /// <param name="what">The operation, as it appears in the exception message: "downgraded" or "detached".</param>
    /// <param name="sweep">Removes the new lease, which might exist in Redis without a holder.</param>
    /// <returns>The fencing token of the new lease, or null if Redis no longer has the entry.</returns>
    /// <exception cref="LockUnavailableException">Redis didn't respond. If the script might have run, the entry is lost.</exception>
    public static async Task<FencingToken?> RunAsync(Hold hold, Func<TimeSpan, Task<long>> run, TimeSpan patience, string what, Action sweep)
    {
        var clock = hold.Owner.Host.Clock;
        var deadline = clock.Now + patience;
        var mayHaveRun = false;
        hold.BeginReplacement();
        while (true)
        {
            try
            {
                var token = await run(deadline).ConfigureAwait(false);
                if (token != 0)
                    return new FencingToken(token);
                hold.EndReplacement(mayBeReplaced: false);
                return null;
            }
            catch (StoreFailure failure)
            {
                mayHaveRun |= failure.MayHaveRun;
                if (failure.MayHaveRun && clock.Now < deadline - ScriptRunner.TooShort)
                    continue;
                if (mayHaveRun)
                    sweep();
                hold.EndReplacement(mayHaveRun);
                throw new LockUnavailableException(hold.Keys.Name, $"Lock '{hold.Keys.Name}' could not be {what}: {failure.Message}.", failure);
            }
        }
    }
}
