using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Core.Locks.Jobs;

namespace RedisLocking.Cli.Jobs;

/// <summary>Represents one attempt to run a scheduled occurrence of a job. The store has already recorded the start of the attempt.</summary>
internal sealed class JobAttempt(IJobBackend jobs, AcquiredLease lease, Occurrence occurrence, int number, TimeProvider clock)
{
    public void AddVariables(Dictionary<string, string> variables)
    {
        variables["REDISLOCK_OCCURRENCE"] = occurrence.ToString();
        variables["REDISLOCK_ATTEMPT"] = number.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Records the occurrence as complete. Returns false if the lease is no longer valid.</summary>
    /// <exception cref="CommandException">The store didn't respond within the TTL of the lease.</exception>
    public async Task<bool> CompleteAsync()
    {
        try
        {
            return await JobStoreRetry.RetryAsync(() => jobs.CompleteAsync(lease, occurrence.Due), lease.Ttl, clock, CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (LockUnavailableException unavailable)
        {
            throw CommandException.Unavailable(
                $"the command succeeded, but it is unknown whether that was recorded, so another host might run it again. {unavailable.Message}");
        }
    }

    /// <summary>Cancels the attempt, so that a host that shuts down doesn't use up an attempt.</summary>
    public async Task CancelAsync()
    {
        try
        {
            await jobs.CancelAsync(lease, number).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is LockUnavailableException or CommandException)
        {
            // The attempt remains counted, as after a crash.
        }
    }
}
