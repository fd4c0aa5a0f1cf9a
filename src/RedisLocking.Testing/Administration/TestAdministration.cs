using RedisLocking.Jobs;
using RedisLocking.Testing.Leases;

namespace RedisLocking.Testing.Administration;

/// <summary>Wraps the administration of the in-memory provider and applies the faults that the test configures.</summary>
internal sealed class TestAdministration(TestStore store) : ILockAdministration
{
    private const string AllLocks = "*";

    private ILockAdministration Inner => store.Inner.Administration;

    public async ValueTask<LockInfo?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        await SimulateCallAsync(name, cancellationToken).ConfigureAwait(false);
        return await Inner.FindAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<LockPage> ListAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        await SimulateCallAsync(prefix.Length == 0 ? AllLocks : prefix, cancellationToken).ConfigureAwait(false);
        return await Inner.ListAsync(prefix, cursor, size, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<IReadOnlyList<LockWait>> ListWaitsAsync(CancellationToken cancellationToken = default)
    {
        await SimulateCallAsync(AllLocks, cancellationToken).ConfigureAwait(false);
        return await Inner.ListWaitsAsync(cancellationToken).ConfigureAwait(false);
    }

    public ValueTask<ForcedRelease?> ForceReleaseAsync(LockName name, CancellationToken cancellationToken = default) =>
        ForceAsync(name, () => Inner.ForceReleaseAsync(name, cancellationToken), cancellationToken);

    public ValueTask<ForcedRelease?> ForceReleaseFromAsync(LockName name, string leaseId, CancellationToken cancellationToken = default) =>
        ForceAsync(name, () => Inner.ForceReleaseFromAsync(name, leaseId, cancellationToken), cancellationToken);

    public async ValueTask<JobPage> ListJobsAsync(string prefix = "", string? cursor = null, int size = 100, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        await SimulateCallAsync(prefix.Length == 0 ? AllLocks : prefix, cancellationToken).ConfigureAwait(false);
        return await Inner.ListJobsAsync(prefix, cursor, size, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobRetryOutcome> RetryJobAsync(
        LockName name, DateTimeOffset occurrence, int attempts, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        await SimulateCallAsync(name, cancellationToken).ConfigureAwait(false);
        return await Inner.RetryJobAsync(name, occurrence, attempts, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<JobRunRequestOutcome> RequestJobRunAsync(
        LockName name, int? requestedRunCount = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        await SimulateCallAsync(name, cancellationToken).ConfigureAwait(false);
        return await Inner.RequestJobRunAsync(name, requestedRunCount, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<ForcedRelease?> ForceAsync(LockName name, Func<ValueTask<ForcedRelease?>> force, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(name);
        await SimulateCallAsync(name, cancellationToken).ConfigureAwait(false);
        var forced = await force().ConfigureAwait(false);
        if (forced is null)
            return null;

        // A lease with a greater fencing token was acquired after the forced release, so it remains valid.
        store.RevokeWhere(lease => lease.Name == name && lease.FencingToken < forced.FencingToken, "an administrator force-released the lock");
        return forced;
    }

    private ValueTask SimulateCallAsync(LockName name, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return store.SimulateCallAndRecordOutageAsync([name], fencingToken: null, cancellationToken);
    }
}
