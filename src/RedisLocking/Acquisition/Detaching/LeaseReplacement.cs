using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Replaces a lock entry with another lease in Redis. The script is idempotent: a retry reports the outcome of the first run.</summary>
internal static class LeaseReplacement
{
    /// <summary>Runs the script that replaces the entry, and retries it until the timeout if its reply is lost.</summary>
    /// <param name="entry">The entry to replace. During the replacement, a rejected renewal doesn't indicate a loss.</param>
    /// <param name="run">Runs the script, which returns the fencing token of the new lease, or 0 if Redis no longer has the entry.</param>
    /// <param name="timeout">The maximum time to retry.</param>
    /// <param name="operation">The operation, as it appears in the exception message: "downgraded" or "detached".</param>
    /// <param name="sweep">Removes the new lease, which might exist in Redis without a holder.</param>
    /// <returns>The fencing token of the new lease, or null if Redis no longer has the entry.</returns>
    /// <exception cref="LockUnavailableException">Redis didn't respond. If the script might have run, the entry is lost.</exception>
    public static async Task<FencingToken?> RunAsync(LockEntry entry, Func<TimeSpan, Task<long>> run, TimeSpan timeout, string operation, Action sweep)
    {
        var clock = entry.Owner.Host.Clock;
        var deadline = clock.Now + timeout;
        entry.BeginReplacement();
        try
        {
            var token = await LostReplyRetry.RunAsync(() => run(deadline), clock, deadline).ConfigureAwait(false);
            if (token != 0)
                return new FencingToken(token);
            entry.EndReplacement(mayBeReplaced: false);
            return null;
        }
        catch (StoreFailure failure)
        {
            if (failure.MayHaveRun)
                sweep();
            entry.EndReplacement(failure.MayHaveRun);
            throw new LockUnavailableException(entry.Keys.Name, $"Lock '{entry.Keys.Name}' could not be {operation}: {failure.Message}.", failure);
        }
    }
}
