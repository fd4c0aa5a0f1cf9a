namespace RedisLocking.ContractTests.Providers;

/// <summary>Represents the provider of one test and controls how time passes for it.</summary>
public abstract class TestedProvider : IAsyncDisposable
{
    public abstract ILockProvider Locks { get; }

    /// <summary>
    /// Gets a second provider over the same store, as another application instance would have, or the same provider if its store can't be shared.
    /// </summary>
    public abstract ILockProvider OtherLocks { get; }

    /// <summary>Gets the administration of <see cref="Locks"/>.</summary>
    public abstract ILockAdministration Administration { get; }

    /// <summary>Gets the administration of <see cref="OtherLocks"/>.</summary>
    public abstract ILockAdministration OtherAdministration { get; }

    /// <summary>Gets the TTL of leases that don't specify one. Fixtures can set a non-default value.</summary>
    public virtual TimeSpan Ttl => LeaseOptions.DefaultTtl;

    /// <summary>Connects in advance, so that connecting doesn't consume the time of a test's short lease.</summary>
    public virtual ValueTask ConnectAsync() => ValueTask.CompletedTask;

    /// <summary>Returns whether the store has recorded a caller that waits for the lock.</summary>
    public virtual async Task<bool> HasWaiterAsync(LockName name) => await Administration.FindAsync(name) is { Waiters: > 0 };

    /// <summary>Lets time pass, either in real time or by advancing the injected clock.</summary>
    public abstract Task PassAsync(TimeSpan time);

    /// <summary>Disposes <see cref="Locks"/>. <see cref="OtherLocks"/> is unaffected if it's a separate provider.</summary>
    public abstract ValueTask DisposeLocksAsync();

    public abstract ValueTask DisposeAsync();
}
