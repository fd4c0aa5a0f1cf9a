using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Contention;

/// <summary>Replaces the lease of a hold by another one in Redis. The script can be repeated, and then reports the outcome of its first run.</summary>
internal static class LeaseReplacement
{
    /// <param name="hold">The hold to replace. During the exchange, a refused renewal does not mean that it is lost.</param>
    /// <param name="run">Runs the script, which returns the token of the new lease, or 0 if the hold has ended.</param>
    /// <param name="patience">How long to try.</param>
    /// <param name="what">The operation, for the message: "downgraded" or "detached".</param>
    /// <param name="sweep">Removes the new lease, which may exist in Redis without a holder.</param>
    /// <returns>The token of the new lease. Null if the hold has ended.</returns>
    /// <exception cref="LockUnavailableException">Redis did not answer. If the script may have run, the hold is lost.</exception>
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
                if (await run(deadline).ConfigureAwait(false) is var token and not 0)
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
