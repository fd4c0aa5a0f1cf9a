using RedisLocking.Core.Locks;

namespace RedisLocking.Testing.Faults;

/// <summary>
/// A simulated other holder of a lock. The kind of the lock is only known when the code under test requests it, so the
/// lock is taken right before that, in the in-memory provider. The code under test then meets an ordinary holder: it is
/// refused, or waits in the queue.
/// </summary>
internal sealed class HoldFault(LockName? name, FaultTable faults) : Fault(name, faults)
{
    private readonly Lock _gate = new();
    private List<ILockLease>? _leases = [];

    /// <summary>Whether the simulated holder waits for the code under test, which is the victim.</summary>
    public bool IsDeadlock { get; init; }

    public static LockDeadlockException DeadlockOf(LockName name)
    {
        return new([Wait(name, "another lock"), Wait("another lock", name)]);

        static LockWait Wait(LockName wanted, LockName held) => new(wanted, [held], Owner: null, Environment.MachineName, Environment.ProcessId, TimeSpan.Zero);
    }

    /// <summary>Takes a lock if it is free. For a semaphore, takes all free permits.</summary>
    /// <param name="excluding">A lock that excludes the one that the code under test will request.</param>
    public async ValueTask TakeAsync(IDistributedLock excluding)
    {
        while (await excluding.TryAcquireAsync(TimeSpan.Zero).ConfigureAwait(false) is { } lease)
        {
            if (!TryKeep(lease))
            {
                await LockLease.GiveBackAsync(lease).ConfigureAwait(false);
                return;
            }
        }
    }

    /// <summary>Becomes another reader, so that a reader of the code under test must wait for an upgrade.</summary>
    public async ValueTask ReadAsync(IDistributedLock reader)
    {
        if (HasLeaseOf(reader.Name))
            return;
        if (await reader.TryAcquireAsync(TimeSpan.Zero).ConfigureAwait(false) is { } lease && !TryKeep(lease))
            await lease.DisposeAsync().ConfigureAwait(false);
    }

    protected override void OnEnded()
    {
        List<ILockLease> leases;
        lock (_gate)
        {
            leases = _leases!;
            _leases = null;
        }

        foreach (var lease in leases)
            _ = LockLease.GiveBackAsync(lease).AsTask(); // Without the MinHold of the code under test. In memory, this completes synchronously.
    }

    private bool TryKeep(ILockLease lease)
    {
        lock (_gate)
        {
            _leases?.Add(lease);
            return _leases is not null;
        }
    }

    private bool HasLeaseOf(LockName name)
    {
        lock (_gate)
            return _leases?.Exists(lease => lease.Name == name) == true;
    }
}
