using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Core.Migration;
using RedisLocking.Core.Threads;
using RedisLocking.Locks;
using RedLockNet;

namespace RedisLocking;

/// <summary>
/// The factory of RedLock.net on any <see cref="ILockProvider"/>. Code that uses <see cref="IDistributedLockFactory"/> and
/// <see cref="IRedLock"/> needs no change.
/// </summary>
/// <remarks>
/// The locks are mutexes of the <see cref="ILockProvider"/>: a resource and a mutex of the same name exclude each other.
/// As in RedLock.net, a lock that was not acquired is an object with <see cref="IRedLock.IsAcquired"/> false, and
/// <see cref="IRedLock.Status"/> tells a held lock (<see cref="RedLockStatus.Conflicted"/>) from a store that does not
/// answer (<see cref="RedLockStatus.NoQuorum"/>).
/// </remarks>
public sealed class DistributedLockFactory : IDistributedLockFactory, IDisposable
{
    // RedLock.net makes three attempts, with two random pauses of up to 400 ms.
    internal static readonly TimeSpan AverageRetryDuration = TimeSpan.FromMilliseconds(400);

    private static readonly TimeSpan ShortestRetry = TimeSpan.FromMilliseconds(10);

    // No timer is longer than this. Such a wait has no end in practice.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(int.MaxValue);

    // A wait that is this much overdue has a clock that stands still.
    private static readonly TimeSpan StoppedClock = TimeSpan.FromSeconds(1);

    private readonly ILockProvider _locks;
    private readonly ProviderFeatures _features;
    private readonly TimeProvider _time;
    private volatile bool _isDisposed;

    /// <summary>Creates the factory.</summary>
    /// <param name="locks">The provider of the locks. The factory does not dispose it.</param>
    /// <param name="timeProvider">The clock for attempts while the store does not answer, and for <see cref="IRedLock.ExtendCount"/>. Null uses the system clock.</param>
    public DistributedLockFactory(ILockProvider locks, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        _locks = locks;
        _features = RedisProviders.Adopt(locks);
        _time = timeProvider ?? TimeProvider.System;
    }

    /// <summary>
    /// Gets the time that a call waits for a held lock in place of RedLock.net's retries. RedLock.net always makes three attempts, so its callers
    /// expect to acquire a lock that's held only briefly.
    /// </summary>
    /// <value>From zero (a single attempt) to 1 minute. The default is 400 ms, the average duration of RedLock.net's attempts.</value>
    /// <remarks>
    /// For locks in Redis, this time is added to a call's wait time. For other locks, the greater of the two is used. If both this value and
    /// a call's retry time are zero, the call makes a single attempt.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is negative or greater than 1 minute.</exception>
    public TimeSpan DefaultWait { get; init => field = CheckDefaultWait(value, nameof(value)); } = AverageRetryDuration;

    /// <summary>Takes the lock if it becomes free within <see cref="DefaultWait"/>.</summary>
    /// <param name="resource">Any text. If it is no valid <see cref="LockName"/>, the mutex is named by its beginning and its hash.</param>
    /// <param name="expiryTime">How long the lock outlives a crashed process: 100 ms to the provider's longest TTL. The nearest allowed value replaces any other.</param>
    /// <exception cref="ObjectDisposedException">The factory or the provider is disposed.</exception>
    /// <exception cref="LockUnavailableException">The name is held as another kind of lock. Trying again does not help.</exception>
    public Task<IRedLock> CreateLockAsync(string resource, TimeSpan expiryTime) =>
        CreateLockAsync(resource, expiryTime, TimeSpan.Zero, TimeSpan.Zero);

    /// <summary>Takes the lock if it becomes free within <paramref name="waitTime"/>.</summary>
    /// <param name="resource">Any text. If it is no valid <see cref="LockName"/>, the mutex is named by its beginning and its hash.</param>
    /// <param name="expiryTime">How long the lock outlives a crashed process: 100 ms to the provider's longest TTL. The nearest allowed value replaces any other.</param>
    /// <param name="waitTime">The minimum time to wait. <see cref="DefaultWait"/> describes the additional time. A negative value is treated as zero.</param>
    /// <param name="retryTime">
    /// The pause between attempts while the store does not answer: at least 10 ms. A waiter for a held lock needs no
    /// attempts, because the release gives it the lock.
    /// </param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    /// <inheritdoc cref="CreateLockAsync(string, TimeSpan)"/>
    public Task<IRedLock> CreateLockAsync(string resource, TimeSpan expiryTime, TimeSpan waitTime, TimeSpan retryTime, CancellationToken? cancellationToken = null)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        ArgumentNullException.ThrowIfNull(resource);
        var mutex = _locks.Mutex(OldNames.ToLockName(resource), new LeaseOptions { Ttl = _features.NearestTtl(expiryTime) });
        var token = cancellationToken ?? CancellationToken.None;
        if (UsesOnlyDefaultWait(waitTime, retryTime))
            return AcquireWithDefaultWaitAsync(mutex, token);

        return AcquireAsync(mutex, GetTotalWait(waitTime), retryTime < ShortestRetry ? ShortestRetry : retryTime, token);
    }

    /// <summary>Same as <see cref="CreateLockAsync(string, TimeSpan)"/>, but blocks the thread.</summary>
    /// <inheritdoc cref="CreateLockAsync(string, TimeSpan)"/>
    public IRedLock CreateLock(string resource, TimeSpan expiryTime) =>
        BlockedThread.Wait(() => new ValueTask<IRedLock>(CreateLockAsync(resource, expiryTime)));

    /// <summary>Same as <see cref="CreateLockAsync(string, TimeSpan, TimeSpan, TimeSpan, CancellationToken?)"/>, but blocks the thread.</summary>
    /// <inheritdoc cref="CreateLockAsync(string, TimeSpan, TimeSpan, TimeSpan, CancellationToken?)"/>
    public IRedLock CreateLock(string resource, TimeSpan expiryTime, TimeSpan waitTime, TimeSpan retryTime, CancellationToken? cancellationToken = null) =>
        BlockedThread.Wait(() => new ValueTask<IRedLock>(CreateLockAsync(resource, expiryTime, waitTime, retryTime, cancellationToken)));

    /// <summary>Ends the factory, which creates no locks after that. Held locks stay held until they are disposed.</summary>
    public void Dispose() => _isDisposed = true;

    internal static TimeSpan CheckDefaultWait(TimeSpan wait, string parameter) => wait >= TimeSpan.Zero && wait <= TimeSpan.FromMinutes(1)
        ? wait
        : throw new ArgumentOutOfRangeException(parameter, wait, $"{nameof(DefaultWait)} must be between 0 and 1 min.");

    internal bool IsOn(ILockProvider locks) => _locks == locks;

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
        return waitTime > LongestWait - extraWait ? Timeout.InfiniteTimeSpan : waitTime + extraWait;
    }

    private async Task<IRedLock> AcquireAsync(IDistributedLock mutex, TimeSpan waitTime, TimeSpan retryTime, CancellationToken cancellationToken)
    {
        var wait = new WaitBudget(_time, waitTime);
        while (true)
        {
            try
            {
                return Outcome(mutex, await mutex.TryAcquireAsync(wait.Left, cancellationToken).ConfigureAwait(false));
            }
            catch (LockUnavailableException unavailable) when (!unavailable.IsOtherKind)
            {
                if (wait.Left != Timeout.InfiniteTimeSpan && wait.Left <= retryTime)
                    return new RefusedRedLock(mutex.Name, RedLockStatus.NoQuorum);
            }

            await Task.Delay(retryTime, _time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The caller has not asked for this wait, so neither the order of its locks nor a test's clock that stands still may fail it.</summary>
    private async Task<IRedLock> AcquireWithDefaultWaitAsync(IDistributedLock mutex, CancellationToken cancellationToken)
    {
        using var realTime = !_features.IsInRedis && DefaultWait > TimeSpan.Zero ? CancellationTokenSource.CreateLinkedTokenSource(cancellationToken) : null;
        try
        {
            try
            {
                var attempt = mutex.TryAcquireAsync(DefaultWait, realTime?.Token ?? cancellationToken);
                if (!attempt.IsCompleted)
                    realTime?.CancelAfter(DefaultWait + StoppedClock);
                return Outcome(mutex, await attempt.ConfigureAwait(false));
            }
            catch (Exception refusal) when (refusal is LockOrderException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
            {
                return Outcome(mutex, await mutex.TryAcquireAsync(TimeSpan.Zero, cancellationToken).ConfigureAwait(false));
            }
        }
        catch (LockUnavailableException unavailable) when (!unavailable.IsOtherKind)
        {
            return new RefusedRedLock(mutex.Name, RedLockStatus.NoQuorum);
        }
    }

    private IRedLock Outcome(IDistributedLock mutex, ILockLease? lease) =>
        lease is null ? new RefusedRedLock(mutex.Name, RedLockStatus.Conflicted) : new AcquiredRedLock(mutex, lease, _time);
}
