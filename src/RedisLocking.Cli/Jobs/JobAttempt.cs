using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>An attempt that the store has counted for an occurrence.</summary>
internal sealed class JobAttempt(IJobBackend jobs, GrantedLease lease, Occurrence occurrence, int number, TimeProvider clock)
{
    public void AddVariables(Dictionary<string, string> variables)
    {
        variables["REDISLOCK_OCCURRENCE"] = occurrence.ToString();
        variables["REDISLOCK_ATTEMPT"] = number.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Records the occurrence as complete. Returns false if the lease had ended.</summary>
    /// <exception cref="FailedException">The store did not answer for as long as the lease could last.</exception>
    public async Task<bool> CompleteAsync()
    {
        try
        {
            return await JobStep.RepeatAsync(() => jobs.CompleteAsync(lease, occurrence.Due), lease.Ttl, clock, CancellationToken.None).ConfigureAwait(false);
        }
        catch (LockUnavailableException unavailable)
        {
            throw FailedException.Unavailable($"the command succeeded, but it is unknown whether that is recorded, so another host may run it again. {unavailable.Message}");
        }
    }

    /// <summary>Takes the attempt back, so that a host that shuts down does not use one up.</summary>
    public async Task CancelAsync()
    {
        try
        {
            await jobs.CancelAsync(lease, number).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or FailedException)
        {
            // The attempt stays counted, as after a crash.
        }
    }
}
