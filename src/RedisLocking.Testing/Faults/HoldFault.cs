using RedisLocking.Core.Locks;

namespace RedisLocking.Testing.Faults;

/// <summary>
/// Simulates another holder of a lock. The lock type isn't known until the code under test requests the lock, so the simulated holder
/// acquires it in the in-memory provider just before that request. The code under test then encounters a regular holder, and either fails
/// to acquire the lock or waits in the queue.
/// </summary>
internal sealed class HoldFault(LockName? name, FaultTable faults) : Fault(name, faults)
{
    private readonly Lock _gate = new();
    private readonly List<ILockLease> _leases = [];
    private bool _isRemoved;

    /// <summary>Gets a value indicating whether the fault simulates a deadlock, in addition to another holder.</summary>
    public bool IsDeadlock { get; init; }

    /// <summary>Creates the exception for a simulated deadlock between the specified lock and a fictitious second lock.</summary>
    public static LockDeadlockException CreateDeadlockException(LockName name)
    {
        return new([CreateWait(name, "another lock"), CreateWait("another lock", name)]);

        static LockWait CreateWait(LockName wanted, LockName held) =>
            new(wanted, [held], Owner: null, Environment.MachineName, Environment.ProcessId, TimeSpan.Zero);
    }

    /// <summary>Acquires a lock if it's available. For a semaphore, acquires all available permits.</summary>
    /// <param name="conflictingLock">A lock that excludes the one that the code under test will request.</param>
    public async ValueTask AcquireAsync(IDistributedLock conflictingLock)
    {
        while (true)
        {
            var lease = await conflictingLock.TryAcquireAsync(TimeSpan.Zero).ConfigureAwait(false);
            if (lease is null)
                return;

            if (!TryAdd(lease))
            {
                await LockLease.ReleaseUnusedAsync(lease).ConfigureAwait(false);
                return;
            }
        }
    }

    /// <summary>Acquires a read lease, so that an upgrade by the code under test has to wait.</summary>
    public async ValueTask AcquireReadLeaseAsync(IDistributedLock reader)
    {
        if (HasLeaseOf(reader.Name))
            return;
        var lease = await reader.TryAcquireAsync(TimeSpan.Zero).ConfigureAwait(false);
        if (lease is null)
            return;

        if (!TryAdd(lease))
            await lease.DisposeAsync().ConfigureAwait(false);
    }

    protected override void OnEnded()
    {
        ILockLease[] leases;
        lock (_gate)
        {
            _isRemoved = true;
            leases = [.. _leases];
            _leases.Clear();
        }

        // Release the leases as unused, so that a MinHold option doesn't delay the release. The in-memory provider releases them synchronously.
        foreach (var lease in leases)
            _ = LockLease.ReleaseUnusedAsync(lease).AsTask();
    }

    /// <summary>Records a lease of the simulated holder. Returns false if the fault has been removed.</summary>
    private bool TryAdd(ILockLease lease)
    {
        lock (_gate)
        {
            if (_isRemoved)
                return false;

            _leases.Add(lease);
            return true;
        }
    }

    private bool HasLeaseOf(LockName name)
    {
        lock (_gate)
            return _leases.Exists(lease => lease.Name == name);
    }
}
