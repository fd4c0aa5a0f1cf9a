using RedisLocking.Core.Locks;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;
using RedisLocking.Locks;
using RedLockNet;

namespace RedisLocking;

/// <summary>
/// Implements RedLock.net's factory with any <see cref="ILockProvider"/>. Code that uses <see cref="IDistributedLockFactory"/> and
/// <see cref="IRedLock"/> doesn't need to change.
/// </summary>
/// <remarks>
/// <para>
/// Each resource is the provider's mutex of the same name. As in RedLock.net, a failed acquisition returns an object whose
/// <see cref="IRedLock.IsAcquired"/> is false. Its <see cref="IRedLock.Status"/> is <see cref="RedLockStatus.Conflicted"/> if another caller
/// holds the lock, and <see cref="RedLockStatus.NoQuorum"/> if the store is unavailable.
/// </para>
/// <para>If a lock is lost because its key disappeared or Redis was unavailable, it's reacquired when it becomes available again.</para>
/// <para>
/// A reacquired lock starts a new <c>MaxHold</c>. In-memory providers, and custom providers that wrap their leases, don't support reacquisition.
/// </para>
/// <para>
/// A name that's empty, longer than 1,024 bytes or invalid Unicode is replaced with its first characters, <c>~redislocking-sha256:</c> and its
/// hash.
/// </para>
/// <para>The adapter tries to reacquire a lost lock immediately and then three times per expiry, until you dispose the <c>IRedLock</c>.</para>
/// </remarks>
public sealed class DistributedLockFactory : IDistributedLockFactory, IDisposable
{
    // RedLock.net makes three attempts, with two random pauses of up to 400 ms.
    internal static readonly TimeSpan AverageRetryDuration = TimeSpan.FromMilliseconds(400);

    private static readonly TimeSpan MinRetryTime = TimeSpan.FromMilliseconds(10);

    // The maximum due time of a timer. A longer wait is treated as infinite.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(int.MaxValue);

    // If a wait is overdue by this much real time, the provider is assumed to use a frozen test clock.
    private static readonly TimeSpan FrozenClockTimeout = TimeSpan.FromSeconds(1);

    private readonly ILockProvider _locks;
    private readonly ProviderFeatures _features;
    private readonly TimeProvider _time;
    private volatile bool _isDisposed;

    /// <summary>Initializes a new instance of the <see cref="DistributedLockFactory"/> class.</summary>
    /// <param name="locks">The lock provider. The caller remains responsible for disposing it.</param>
    /// <param name="timeProvider">The clock for retries and for <see cref="IRedLock.ExtendCount"/>, or null to use the system clock.</param>
    public DistributedLockFactory(ILockProvider locks, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        _locks = locks;
        _features = AdapterProviders.PrepareForMigration(locks);
        _time = timeProvider ?? TimeProvider.System;
    }

    /// <summary>
    /// Gets the time that a call waits for a held lock in place of RedLock.net's retries. RedLock.net always makes three attempts, so its callers
    /// expect to acquire a lock that's held only briefly.
    /// </summary>
    /// <value>From zero (a single attempt) to 1 minute. The default is 400 ms, the average duration of RedLock.net's attempts.</value>
    /// <remarks>
    /// <para>
    /// For locks in Redis, this time is added to a call's wait time. For other locks, the greater of the two is used. If both this value and
    /// a call's retry time are zero, the call makes a single attempt.
    /// </para>
    /// <para>If this value is zero, a call whose wait time is zero also makes a single attempt.</para>
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative or greater than 1 minute.</exception>
    public TimeSpan DefaultWait { get; init => field = ValidateDefaultWait(value, nameof(value)); } = AverageRetryDuration;

    /// <summary>Acquires the lock if it becomes available within <see cref="DefaultWait"/>.</summary>
    /// <param name="resource">Any string. If it isn't a valid <see cref="LockName"/>, the lock name is derived from its prefix and its hash.</param>
    /// <param name="expiryTime">The time for which the lock outlives a crashed process. It's clamped between 100 ms and the provider's maximum TTL.</param>
    /// <exception cref="ObjectDisposedException">The factory or the provider has been disposed.</exception>
    /// <exception cref="LockUnavailableException">The name is held as a different lock type. Retrying doesn't resolve this error.</exception>
    public Task<IRedLock> CreateLockAsync(string resource, TimeSpan expiryTime) =>
        CreateLockAsync(resource, expiryTime, TimeSpan.Zero, TimeSpan.Zero);

    /// <summary>Acquires the lock, and waits for at least <paramref name="waitTime"/> if another caller holds it.</summary>
    /// <param name="resource">Any string. If it isn't a valid <see cref="LockName"/>, the lock name is derived from its prefix and its hash.</param>
    /// <param name="expiryTime">The time for which the lock outlives a crashed process. It's clamped between 100 ms and the provider's maximum TTL.</param>
    /// <param name="waitTime">The minimum time to wait. <see cref="DefaultWait"/> describes the additional time. A negative value is treated as zero.</param>
    /// <param name="retryTime">
    /// The delay between attempts while the store is unavailable, with a minimum of 10 ms. It isn't used while another caller holds the lock,
    /// because the release notifies the waiter.
    /// </param>
    /// <param name="cancellationToken">A cancellation token that cancels the wait.</param>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was canceled.</exception>
    /// <inheritdoc cref="CreateLockAsync(string, TimeSpan)"/>
    public Task<IRedLock> CreateLockAsync(
        string resource, TimeSpan expiryTime, TimeSpan waitTime, TimeSpan retryTime, CancellationToken? cancellationToken = null)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        ArgumentNullException.ThrowIfNull(resource);
        var mutex = _locks.Mutex(OldNames.ToLockName(resource), new LeaseOptions { Ttl = _features.ClampTtl(expiryTime) });
        var token = cancellationToken ?? CancellationToken.None;
        if (UsesOnlyDefaultWait(waitTime, retryTime))
            return AcquireWithDefaultWaitAsync(mutex, token);

        var retryDelay = retryTime < MinRetryTime ? MinRetryTime : retryTime;
        return AcquireWithRetriesAsync(mutex, GetTotalWait(waitTime), retryDelay, token);
    }

    /// <summary>Synchronously acquires the lock if it becomes available within <see cref="DefaultWait"/>.</summary>
    /// <inheritdoc cref="CreateLockAsync(string, TimeSpan)"/>
    public IRedLock CreateLock(string resource, TimeSpan expiryTime) =>
        BlockedThread.Wait(() => new ValueTask<IRedLock>(CreateLockAsync(resource, expiryTime)));

    /// <summary>Synchronously acquires the lock, and waits for at least <paramref name="waitTime"/> if another caller holds it.</summary>
    /// <inheritdoc cref="CreateLockAsync(string, TimeSpan, TimeSpan, TimeSpan, CancellationToken?)"/>
    public IRedLock CreateLock(string resource, TimeSpan expiryTime, TimeSpan waitTime, TimeSpan retryTime, CancellationToken? cancellationToken = null) =>
        BlockedThread.Wait(() => new ValueTask<IRedLock>(CreateLockAsync(resource, expiryTime, waitTime, retryTime, cancellationToken)));

    /// <summary>Prevents the factory from creating more locks. Locks that are already held remain held until they're disposed.</summary>
    public void Dispose() => _isDisposed = true;

    internal static TimeSpan ValidateDefaultWait(TimeSpan wait, string parameter)
    {
        if (wait < TimeSpan.Zero || wait > TimeSpan.FromMinutes(1))
            throw new ArgumentOutOfRangeException(parameter, wait, $"{nameof(DefaultWait)} must be between 0 and 1 min.");

        return wait;
    }

    internal bool Uses(ILockProvider locks) => _locks == locks;

    // Determines whether DefaultWait replaces the caller's wait time. The remarks of DefaultWait describe these cases.
    private bool UsesOnlyDefaultWait(TimeSpan waitTime, TimeSpan retryTime)
    {
        var isSingleAttempt = retryTime <= TimeSpan.Zero && DefaultWait == TimeSpan.Zero;
        var isShortInMemoryWait = !_features.IsInRedis && waitTime < DefaultWait;
        return waitTime <= TimeSpan.Zero || isSingleAttempt || isShortInMemoryWait;
    }

    private TimeSpan GetTotalWait(TimeSpan waitTime)
    {
        // RedLock.net can start its last three attempts just before the wait time elapses. In-memory locks don't imitate that, because a test
        // with a fake clock advances it by exactly the wait time.
        var extraWait = _features.IsInRedis ? DefaultWait : TimeSpan.Zero;
        return waitTime > MaxWait - extraWait ? Timeout.InfiniteTimeSpan : waitTime + extraWait;
    }

    private async Task<IRedLock> AcquireWithRetriesAsync(IDistributedLock mutex, TimeSpan waitTime, TimeSpan retryDelay, CancellationToken cancellationToken)
    {
        var wait = new WaitBudget(_time, waitTime);
        while (true)
        {
            try
            {
                var lease = await mutex.TryAcquireAsync(wait.Remaining, cancellationToken).ConfigureAwait(false);
                return ToRedLock(mutex, lease);
            }
            catch (LockUnavailableException unavailable) when (!unavailable.IsOtherKind)
            {
                var hasTimeForRetry = wait.Remaining == Timeout.InfiniteTimeSpan || wait.Remaining > retryDelay;
                if (!hasTimeForRetry)
                    return new FailedRedLock(mutex.Name, RedLockStatus.NoQuorum);
            }

            await Task.Delay(retryDelay, _time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Waits for <see cref="DefaultWait"/>. The caller didn't request this wait, so a lock order violation or a frozen test clock must not fail
    /// the call. In those cases, it makes a single attempt instead.
    /// </summary>
    private async Task<IRedLock> AcquireWithDefaultWaitAsync(IDistributedLock mutex, CancellationToken cancellationToken)
    {
        var clockMayBeFrozen = !_features.IsInRedis && DefaultWait > TimeSpan.Zero;
        using var realTimeLimit = clockMayBeFrozen ? CancellationTokenSource.CreateLinkedTokenSource(cancellationToken) : null;
        try
        {
            try
            {
                var attempt = mutex.TryAcquireAsync(DefaultWait, realTimeLimit?.Token ?? cancellationToken);
                if (!attempt.IsCompleted)
                    realTimeLimit?.CancelAfter(DefaultWait + FrozenClockTimeout);
                var lease = await attempt.ConfigureAwait(false);
                return ToRedLock(mutex, lease);
            }
            catch (Exception exception) when (exception is (LockOrderException or OperationCanceledException) && !cancellationToken.IsCancellationRequested)
            {
                // The lock order doesn't allow a wait, or the real-time limit has elapsed.
                var lease = await mutex.TryAcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
                return ToRedLock(mutex, lease);
            }
        }
        catch (LockUnavailableException unavailable) when (!unavailable.IsOtherKind)
        {
            return new FailedRedLock(mutex.Name, RedLockStatus.NoQuorum);
        }
    }

    private IRedLock ToRedLock(IDistributedLock mutex, ILockLease? lease) =>
        lease is null ? new FailedRedLock(mutex.Name, RedLockStatus.Conflicted) : new AcquiredRedLock(mutex, lease, _time);
}
