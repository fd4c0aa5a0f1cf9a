using RedisLocking.Testing.Faults;

namespace RedisLocking.Testing;

public sealed partial class TestLocks
{
    /// <summary>
    /// Simulates another holder of a lock of any type, so that the code under test can't acquire it. A waiting caller waits until the
    /// result is disposed or the wait times out. If the code under test already holds the lock, the simulated holder takes effect with its
    /// next request.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <returns>An object that releases the lock to the next waiter when it's disposed.</returns>
    public IDisposable Hold(LockName name) => _store.Faults.Add(new HoldFault(Validate(name), _store.Faults));

    /// <summary>Simulates another holder of every lock. See <see cref="Hold(LockName)"/>.</summary>
    public IDisposable Hold() => _store.Faults.Add(new HoldFault(name: null, _store.Faults));

    /// <summary>
    /// Simulates a store outage, during which acquiring, releasing, upgrading, downgrading, detaching and administering the lock throw
    /// <see cref="LockUnavailableException"/>, as do the operations of its <see cref="IDetachedLease"/>. A regular lease that is released
    /// during the outage makes the lock available when the outage is over. Held leases remain valid. To simulate an outage that is longer
    /// than their TTL, also call <see cref="Lose(LockName)"/>.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <returns>An object that stops the outage when it's disposed.</returns>
    public IDisposable Fail(LockName name) => _store.Faults.Add(new OutageFault(Validate(name), _store.Faults));

    /// <summary>Simulates a store outage for all locks. See <see cref="Fail(LockName)"/>.</summary>
    public IDisposable Fail() => _store.Faults.Add(new OutageFault(name: null, _store.Faults));

    /// <summary>
    /// Simulates the loss of all leases on a lock. <see cref="ILockLease.Lost"/> is canceled, <see cref="ILockLease.ThrowIfLost"/> throws,
    /// a release returns false, and the next waiter acquires the lock. The loss of a detached lease is detected the next time it's used.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <exception cref="InvalidOperationException">The lock is not held, so the call would test nothing. The message lists the held locks.</exception>
    public void Lose(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var wasHeld = LoseWhere(heldName => heldName == name);
        if (wasHeld)
            return;

        var heldNames = Held is { Count: > 0 } names ? string.Join(", ", names) : "nothing";
        throw new InvalidOperationException($"Lock '{name}' is not held, so it cannot be lost. Held now: {heldNames}.");
    }

    /// <summary>Simulates the loss of all leases on all locks. See <see cref="Lose(LockName)"/>.</summary>
    /// <exception cref="InvalidOperationException">No lock is held, so the call would test nothing.</exception>
    public void Lose()
    {
        var wasAnyHeld = LoseWhere(_ => true);
        if (!wasAnyHeld)
            throw new InvalidOperationException("No lock is held, so none can be lost.");
    }

    /// <summary>
    /// Causes every lease on the lock to be lost as soon as it's acquired. Use this method if the test can't pause the code under test
    /// while it holds the lock in order to call <see cref="Lose(LockName)"/>.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <returns>An object that removes the fault when it's disposed.</returns>
    public IDisposable LoseWhenGranted(LockName name) => _store.Faults.Add(new LossFault(Validate(name), _store.Faults));

    /// <summary>Causes every lease on any lock to be lost as soon as it's acquired. See <see cref="LoseWhenGranted(LockName)"/>.</summary>
    public IDisposable LoseWhenGranted() => _store.Faults.Add(new LossFault(name: null, _store.Faults));

    /// <summary>
    /// Simulates a deadlock. Another caller holds the lock, as with <see cref="Hold(LockName)"/>, and each request that would wait for it
    /// immediately becomes the victim, so it throws <see cref="LockDeadlockException"/> or returns null.
    /// </summary>
    /// <param name="name">The name of the lock. Election campaigns are never victims, so they continue to wait.</param>
    /// <returns>An object that releases the lock when it's disposed.</returns>
    public IDisposable Deadlock(LockName name) => _store.Faults.Add(new HoldFault(Validate(name), _store.Faults) { IsDeadlock = true });

    /// <summary>
    /// Simulates a slow store by delaying each call for the lock, such as an acquisition or a release, according to the clock of this object.
    /// </summary>
    /// <param name="name">The name of the lock.</param>
    /// <param name="delay">The delay, which must not be negative. It counts toward the wait for the lock.</param>
    /// <returns>An object that removes the delay when it's disposed.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="delay"/> is negative.</exception>
    public IDisposable Delay(LockName name, TimeSpan delay) => _store.Faults.Add(new DelayFault(Validate(name), Validate(delay), _store.Faults));

    /// <summary>Simulates a slow store for all locks. See <see cref="Delay(LockName, TimeSpan)"/>.</summary>
    /// <inheritdoc cref="Delay(LockName, TimeSpan)"/>
    public IDisposable Delay(TimeSpan delay) => _store.Faults.Add(new DelayFault(name: null, Validate(delay), _store.Faults));

    private bool LoseWhere(Func<LockName, bool> matches) => _store.RevokeWhere(heldLease => matches(heldLease.Name), "the test revoked it");

    private static LockName Validate(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name;
    }

    private static TimeSpan Validate(TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return delay;
    }
}
