using RedisLocking.Sessions;

namespace RedisLocking.Optimistic.Lifetimes;

/// <summary>
/// Acquires the leases that are needed to bind entries to a session in Redis Cluster. A script can read only the keys in one hash slot, so the
/// session needs a lease in the slot of each entry.
/// </summary>
internal static class SessionLifetimes
{
    /// <summary>
    /// Acquires a lease for each of the specified sessions and hash slots. If a session is lost or closed, no lease is acquired, and Redis later
    /// rejects the put operation.
    /// </summary>
    /// <exception cref="StoreUnavailableException">Redis did not respond.</exception>
    public static async Task AcquireSlotLeasesAsync(IEnumerable<(SlotLeases Leases, int Slot)> missingLeases, string key, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var (leases, slot) in missingLeases)
                await leases.AcquireAsync(slot).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure)
        {
            var cause = failure.InnerException ?? failure;
            throw new StoreUnavailableException(key, cause.Message, mayHaveHappened: false, cause);
        }
    }
}
