using RedisLocking.Core.Locks;
using RedisLocking.Deadlocks;
using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Contention;

/// <summary>The services that all locks of a provider share.</summary>
internal sealed class ContentionServices
{
    private readonly Sweeper _sweeper;
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _leaving = 1; // Includes one for the open provider.

    /// <param name="host">The host of the leases.</param>
    /// <param name="ids">Creates the provider's lease ids.</param>
    /// <param name="wake">The channel for messages about grants.</param>
    /// <param name="sweeper">Removes ids from Redis that no longer have a holder.</param>
    /// <param name="options">The options of the provider.</param>
    public ContentionServices(LeaseHost host, LeaseIds ids, IWakeChannel wake, Sweeper sweeper, RedisLockOptions options)
    {
        _sweeper = sweeper;
        MinHolds = new MinHoldReleases(sweeper);
        Host = host;
        Ids = ids;
        Wake = wake;
        LocalPassBudget = options.LocalPassBudget;
        MaxTurn = options.EffectiveMaxTurn;
        MaxOutage = options.MaxOutage;
    }

    public LeaseHost Host { get; }

    public LeaseIds Ids { get; }

    public IWakeChannel Wake { get; }

    public TimeSpan LocalPassBudget { get; }

    public TimeSpan MaxTurn { get; }

    public MinHoldReleases MinHolds { get; }

    /// <inheritdoc cref="RedisLockOptions.MaxOutage"/>
    public TimeSpan MaxOutage { get; }

    /// <summary>The number of parts of a <see cref="LockTable"/>, each of which has its own gate. It must be a power of two.</summary>
    public required int Stripes { get; init; }

    public required DeadlockDetector Deadlocks { get; init; }

    /// <summary>Turns leases into detached leases. Null on a quorum, which has none.</summary>
    public LeaseDetacher? Detacher { get; init; }

    /// <summary>Waits until replicas have a grant. Null if grants do not wait for replicas.</summary>
    public ReplicaAcks? Acks { get; init; }

    // The call that joined the queue may time out after its id was granted and released.
    public void Sweep(ILockStore store, LockKeys keys, string leaseId) =>
        _sweeper.Sweep(leaseId, () => MinHolds.IsUnconfirmed(leaseId) ? Task.FromResult(false) : store.LeaveAsync(keys, leaseId));

    public async Task LeaveAsync(ILockStore store, LockKeys keys, string leaseId)
    {
        // A late message or answer about its grant may come after the release.
        if (MinHolds.IsUnconfirmed(leaseId))
            return;

        Interlocked.Increment(ref _leaving);
        Wake.Remove(leaseId);
        try
        {
            await store.LeaveAsync(keys, leaseId).ConfigureAwait(false);
        }
        catch (StoreFailure)
        {
            Sweep(store, keys, leaseId);
        }
        finally
        {
            CountLeft();
        }
    }

    /// <summary>
    /// Completes when all ids that were given up are out of their queues or handed to the sweeper. Called once, after the
    /// last ids were taken.
    /// </summary>
    public Task LeftAsync()
    {
        CountLeft();
        return _left.Task;
    }

    private void CountLeft()
    {
        if (Interlocked.Decrement(ref _leaving) == 0)
            _left.TrySetResult();
    }
}
