namespace RedisLocking;

/// <summary>
/// Elects one leader from multiple candidates. The leader proclaims a value, such as its address, that every process can read. An election
/// is based on a mutex: candidates wait in arrival order, the leader's lease is renewed automatically, and each leadership has a greater
/// fencing token than the previous one.
/// </summary>
/// <remarks>
/// Each object that <see cref="ILockProvider.Election"/> returns represents <b>one candidate</b>, which can run only one campaign at a
/// time. The object can be shared, and uses no resources until it's called. You can query the current leader without campaigning.
/// </remarks>
public interface IElection
{
    /// <summary>The maximum size of a proclaimed value: 65,536 bytes of UTF-8.</summary>
    const int MaxValueBytes = 65_536;

    /// <summary>Gets the name of the election and of its mutex.</summary>
    LockName Name { get; }

    /// <summary>Waits indefinitely until this candidate becomes the leader, and proclaims <paramref name="value"/>.</summary>
    /// <param name="value">The value that every process can read: up to 65,536 bytes of UTF-8. It may be empty.</param>
    /// <param name="cancellationToken">
    /// A cancellation token that cancels the wait and leaves the queue. If this candidate becomes the leader at the same moment, it
    /// resigns.
    /// </param>
    /// <returns>The leadership. Dispose it to resign.</returns>
    /// <remarks>
    /// The value is proclaimed one round trip after the lock is acquired, and before this method returns. During that interval,
    /// <see cref="GetLeaderAsync"/> returns null. It never returns a candidate that isn't the leader.
    /// </remarks>
    /// <exception cref="ArgumentException">The value is too long or contains an unpaired surrogate.</exception>
    /// <exception cref="InvalidOperationException">This candidate is already campaigning or is already the leader.</exception>
    /// <exception cref="LockHeldByFlowException">The current async flow already holds this election's lock and would wait for itself.</exception>
    /// <exception cref="LockUnavailableException">The store did not respond, or the name is held as a different lock type.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    ValueTask<ILeadership> CampaignAsync(string value, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits up to <paramref name="wait"/> for this candidate to become the leader, and proclaims <paramref name="value"/>. Returns null if
    /// another candidate remains the leader for the entire wait.
    /// </summary>
    /// <param name="value">The value that every process can read: up to 65,536 bytes of UTF-8. It may be empty.</param>
    /// <param name="wait">The maximum time to wait. Specify zero to try once, or <see cref="Timeout.InfiniteTimeSpan"/> to wait indefinitely.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait and leaves the queue.</param>
    /// <returns>The leadership, or null if the wait timed out. Dispose the leadership to resign.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="wait"/> is negative.</exception>
    /// <inheritdoc cref="CampaignAsync"/>
    ValueTask<ILeadership?> TryCampaignAsync(string value, TimeSpan wait, CancellationToken cancellationToken = default);

    /// <summary>Gets the current leader, or null if there is none.</summary>
    /// <exception cref="LockUnavailableException">The store did not respond, or the name is held as a different lock type.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    ValueTask<LeaderInfo?> GetLeaderAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the current leader and then each change, until <paramref name="cancellationToken"/> is canceled. A state that is replaced
    /// before it can be reported is skipped, but the latest state is always reported. States are reported in order, so fencing tokens never
    /// decrease.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A change is usually reported immediately, and otherwise within about one second. If the leader crashes, the change is reported when
    /// its lease expires. Nothing is reported while the store is unavailable. When it's available again, the current state is reported if
    /// it has changed.
    /// </para>
    /// <para>
    /// A slow observer doesn't delay other observers. An older state never follows a newer one: if a promoted replica shows a previous leader,
    /// no leader is reported.
    /// </para>
    /// </remarks>
    /// <exception cref="LockUnavailableException">The name is held as a different lock type, or the provider was closed.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    /// <exception cref="ObjectDisposedException">The provider has been disposed.</exception>
    IAsyncEnumerable<LeadershipChange> ObserveAsync(CancellationToken cancellationToken = default);
}
