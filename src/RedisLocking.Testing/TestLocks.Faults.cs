using RedisLocking.Testing.Faults;

namespace RedisLocking.Testing;

public sealed partial class TestLocks
{
    /// <summary>
    /// Simulates another holder of the lock, whatever its kind. The code under test is refused. If it waits, it waits
    /// until the result is disposed or its wait ends. If it already holds the lock, the other holder takes over from its
    /// next request on.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <returns>Dispose it to release the lock. The next waiter then gets it.</returns>
    public IDisposable Hold(LockName name) => _store.Faults.Add(new HoldFault(Checked(name), _store.Faults));

    /// <summary>Same as <see cref="Hold(LockName)"/>, for all locks.</summary>
    public IDisposable Hold() => _store.Faults.Add(new HoldFault(null, _store.Faults));

    /// <summary>
    /// Simulates an outage of the store: acquiring, releasing, upgrading, downgrading, detaching, attaching to and
    /// administering the lock throw <see cref="LockUnavailableException"/>. A lock that is released in the meantime is
    /// freed when the store answers again. Held leases stay held. To simulate an outage that is longer than their TTL,
    /// also call <see cref="Lose(LockName)"/>.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <returns>Dispose it to end the outage.</returns>
    public IDisposable Fail(LockName name) => _store.Faults.Add(new OutageFault(Checked(name), _store.Faults));

    /// <summary>Same as <see cref="Fail(LockName)"/>, for all locks.</summary>
    public IDisposable Fail() => _store.Faults.Add(new OutageFault(null, _store.Faults));

    /// <summary>
    /// Ends all leases of the lock now, before their holders release them. <see cref="ILockLease.Lost"/> is cancelled,
    /// <see cref="ILockLease.ThrowIfLost"/> throws, a release returns false, and the next waiter gets the lock. A
    /// detached lease is found to have ended when it is used next.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <exception cref="InvalidOperationException">The lock is not held, so the call would test nothing. The message lists the held locks.</exception>
    public void Lose(LockName name)
    {
        Checked(name);
        if (!LoseWhere(held => held == name))
            throw new InvalidOperationException($"Lock '{name}' is not held, so it cannot be lost. Held now: {(Held is { Count: > 0 } held ? string.Join(", ", held) : "nothing")}.");
    }

    /// <summary>Same as <see cref="Lose(LockName)"/>, for all leases of all locks.</summary>
    /// <exception cref="InvalidOperationException">No lock is held, so the call would test nothing.</exception>
    public void Lose()
    {
        if (!LoseWhere(_ => true))
            throw new InvalidOperationException("No lock is held, so none can be lost.");
    }

    /// <summary>
    /// Makes every lease of the lock lost as soon as it is granted. For code that a test cannot stop while it holds the
    /// lock, to call <see cref="Lose(LockName)"/>.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <returns>Dispose it, and new leases last again.</returns>
    public IDisposable LoseWhenGranted(LockName name) => _store.Faults.Add(new LossFault(Checked(name), _store.Faults));

    /// <summary>Same as <see cref="LoseWhenGranted(LockName)"/>, for all locks.</summary>
    public IDisposable LoseWhenGranted() => _store.Faults.Add(new LossFault(null, _store.Faults));

    /// <summary>
    /// Simulates a deadlock: another caller holds the lock, as with <see cref="Hold(LockName)"/>, and each request that
    /// would wait for it is the victim at once. It throws <see cref="LockDeadlockException"/> or returns null.
    /// </summary>
    /// <param name="name">The lock. Campaigns of an election are never victims, so they only wait.</param>
    /// <returns>Dispose it to release the lock.</returns>
    public IDisposable Deadlock(LockName name) => _store.Faults.Add(new HoldFault(Checked(name), _store.Faults) { IsDeadlock = true });

    /// <summary>Simulates a slow store: acquiring and releasing the lock take this long, by the clock of this object.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="delay">0 or more. It counts towards the wait for the lock.</param>
    /// <returns>Dispose it to remove the delay.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="delay"/> is negative.</exception>
    public IDisposable Delay(LockName name, TimeSpan delay) => _store.Faults.Add(new DelayFault(Checked(name), Checked(delay), _store.Faults));

    /// <summary>Same as <see cref="Delay(LockName, TimeSpan)"/>, for all locks.</summary>
    /// <inheritdoc cref="Delay(LockName, TimeSpan)"/>
    public IDisposable Delay(TimeSpan delay) => _store.Faults.Add(new DelayFault(null, Checked(delay), _store.Faults));

    private bool LoseWhere(Func<LockName, bool> matches) => _store.Lose(hold => matches(hold.Name), "the test took it away");

    private static LockName Checked(LockName name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name;
    }

    private static TimeSpan Checked(TimeSpan delay)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        return delay;
    }
}
