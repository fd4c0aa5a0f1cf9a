using RedisLocking.Sessions;

namespace RedisLocking.Optimistic.Lifetimes;

/// <summary>Prepares entries that are bound to a session, on a server with hash slots.</summary>
internal static class SessionLifetimes
{
    /// <summary>
    /// Acquires session leases in the hash slots of the entries. A session that is lost or closed acquires none, and the put is then
    /// rejected.
    /// </summary>
    /// <exception cref="StoreUnavailableException">Redis did not respond.</exception>
    public static async Task AcquireSlotLeasesAsync(IEnumerable<(SlotLeases Leases, int Slot)> missing, string key, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var (leases, slot) in missing)
                await leases.AcquireAsync(slot).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure)
        {
            var cause = failure.InnerException ?? failure;
            throw new StoreUnavailableException(key, cause.Message, mayHaveHappened: false, cause);
        }
    }
}
