using RedisLocking.Availability;
using RedisLocking.Core.Locks;
using RedisLocking.Deadlocks;
using RedisLocking.Leases;
using RedisLocking.Replicas;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Acquisition;

/// <summary>Provides the services and settings that all locks of a provider share.</summary>
/// <remarks>
/// To <em>sweep</em> an ID is to remove it from Redis in the background, with retries. A <em>leave</em> call is a single such removal. MinHold is the minimum
/// time for which a lock stays held, even if it's released earlier.
/// </remarks>
internal sealed class AcquisitionServices
{
    private readonly Sweeper _sweeper;
    private readonly TaskCompletionSource _leavesCompleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _pendingLeaveCount = 1; // The pending leave calls, plus one until the provider is disposed.

    /// <param name="host">The host of the leases.</param>
    /// <param name="ids">Creates the provider's lease IDs.</param>
    /// <param name="wake">The channel that receives handoff messages.</param>
    /// <param name="sweeper">Removes IDs that no longer have a holder from Redis.</param>
    /// <param name="options">The options of the provider.</param>
    public AcquisitionServices(LeaseHost host, LeaseIds ids, IWakeChannel wake, Sweeper sweeper, RedisLockOptions options)
    {
        _sweeper = sweeper;
        MinHolds = new MinHoldReleases(sweeper);
        Host = host;
        Ids = ids;
        Wake = wake;
        PassBudget = new PassBudget(options.LocalPassBudget, options.MaxLocalPassBudget);
        MaxTurn = options.EffectiveMaxTurn;
        MaxOutage = options.MaxOutage;
    }

    public LeaseHost Host { get; }

    public LeaseIds Ids { get; }

    public IWakeChannel Wake { get; }

    public PassBudget PassBudget { get; }

    public TimeSpan MaxTurn { get; }

    public MinHoldReleases MinHolds { get; }

    /// <inheritdoc cref="RedisLockOptions.MaxOutage"/>
    public TimeSpan MaxOutage { get; }

    /// <summary>Gets the number of stripes in a <see cref="LockTable"/>, each of which has its own gate. The value must be a power of two.</summary>
    public required int StripeCount { get; init; }

    public required DeadlockDetector Deadlocks { get; init; }

    /// <summary>Gets the component that converts leases to detached leases, or null for a quorum, which doesn't support them.</summary>
    public LeaseDetacher? Detacher { get; init; }

    /// <summary>Gets the component that waits for replicas to acknowledge an acquisition, or null if acknowledgments aren't required.</summary>
    public ReplicaAcks? Acks { get; init; }

    /// <summary>
    /// Gets the policy for requests in an overloaded process, or null for a quorum. A quorum can't poll for the result of a lost attempt, and the votes
    /// of that attempt could cause a conflict for the next one.
    /// </summary>
    public OverloadPolicy? Overload { get; init; }

    /// <summary>Repeatedly removes a lease ID from a lock and its queue in the background, because a delayed call might still add it.</summary>
    public void Sweep(ILockStore store, LockKeys keys, string leaseId)
    {
        _sweeper.Sweep(leaseId, RemoveAsync);

        Task<bool> RemoveAsync()
        {
            // The call that joined the queue can time out after its ID acquired and released the lock. Removing the ID would then cut a MinHold short.
            if (MinHolds.IsUnconfirmed(leaseId))
                return Task.FromResult(false);
            return store.LeaveAsync(keys, leaseId);
        }
    }

    /// <summary>Removes an ID from a lock and its queue. If the call fails, the sweeper retries it in the background.</summary>
    public async Task LeaveAsync(ILockStore store, LockKeys keys, string leaseId)
    {
        // A late message or reply about the acquisition can arrive after the release. Removing the ID would then cut a MinHold short.
        if (MinHolds.IsUnconfirmed(leaseId))
            return;

        Interlocked.Increment(ref _pendingLeaveCount);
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
            OnLeaveCompleted();
        }
    }

    /// <summary>
    /// Returns a task that completes when all abandoned IDs have left their queues or were passed to the sweeper. Call this method
    /// once, after the last ID was created.
    /// </summary>
    public Task WaitForLeavesAsync()
    {
        OnLeaveCompleted(); // Removes the initial count, so that the last pending call completes the task.
        return _leavesCompleted.Task;
    }

    private void OnLeaveCompleted()
    {
        var remaining = Interlocked.Decrement(ref _pendingLeaveCount);
        if (remaining == 0)
            _leavesCompleted.TrySetResult();
    }
}
