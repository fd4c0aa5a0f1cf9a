using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Leases;

namespace RedisLocking.MultiLocks;

/// <summary>
/// Acquires multiple locks for a caller that can wait. It alternates between a call that acquires the free locks up to the first busy one, and a wait
/// for that lock.
/// </summary>
/// <remarks>
/// <para>
/// The caller never waits for a lock while it holds one that sorts after it, so callers can't deadlock with each other.
/// </para>
/// <para>
/// The wait for a lock that already has waiters is likely to be long, and any locks held during that wait would block other callers. The caller
/// therefore <em>waits alone</em> for such a lock, which means that it holds no other lock. If one of the preceding locks is busy afterward, the order
/// requires it to release the awaited lock again. It waits alone only a few times, so a caller that needs many locks can't starve.
/// </para>
/// </remarks>
internal sealed class MultiLockAcquisition
{
    private const int MaxWaitsAlone = 3;

    // The caller starts a wait alone only in this first part of its timeout, because it might have to wait for the same lock again.
    private const double WaitAloneFraction = 0.25;

    private const int MinLocksPerCall = 16;

    private readonly RedisLock[] _locks;
    private readonly ILockLease?[] _leases;
    private readonly int[] _order;
    private readonly MultiLockAcquirer _acquirer;
    private readonly WaitBudget _wait;
    private readonly OnConflict _onConflict;
    private readonly CancellationToken _cancellationToken;

    /// <summary>The position of the first lock that isn't held. A lock that the caller has waited for alone can be held at a later position.</summary>
    private int _next;

    /// <summary>The size of the next call. It's halved after each wait, so that many conflicts don't cause quadratic work.</summary>
    private int _locksPerCall;

    private int _waitsAlone;
    private int _expectedFollowers;
    private bool _holdsContendedLock;
    private bool _canShareCalls = true;

    /// <summary>Initializes an acquisition. <paramref name="order"/> contains the indexes of <paramref name="locks"/> in acquisition order.</summary>
    public MultiLockAcquisition(
        RedisLock[] locks, int[] order, MultiLockAcquirer acquirer, TimeSpan wait, OnConflict onConflict, CancellationToken cancellationToken)
    {
        _locks = new RedisLock[locks.Length];
        for (var position = 0; position < order.Length; position++)
            _locks[position] = locks[order[position]];
        _leases = new ILockLease?[locks.Length];
        _order = order;
        _acquirer = acquirer;
        _wait = new WaitBudget(acquirer.Time, wait);
        _onConflict = onConflict;
        _cancellationToken = cancellationToken;
        _locksPerCall = locks.Length;
    }

    private bool HoldsAll => _next == _locks.Length;

    private bool MayWaitAlone => !_holdsContendedLock && _waitsAlone < MaxWaitsAlone && _canShareCalls && _acquirer.CanShareAnyCall && IsEarlyInWait;

    private bool IsEarlyInWait => _wait.Total == Timeout.InfiniteTimeSpan || _wait.Remaining > _wait.Total * (1 - WaitAloneFraction);

    /// <summary>Acquires all of the locks, or releases the acquired ones and returns the conflict or throws.</summary>
    public async ValueTask<MultiLockAttempt> RunAsync()
    {
        try
        {
            while (!HoldsAll)
            {
                _cancellationToken.ThrowIfCancellationRequested();
                var nextWait = FindWaitAlone() ?? await AcquireFreeLocksAsync().ConfigureAwait(false);
                if (nextWait is not { } wait)
                    continue;

                var conflict = await WaitAsync(wait).ConfigureAwait(false);
                if (conflict is not null)
                    return conflict;
            }

            return new AcquiredParts(GetLeasesInCallerOrder(), WasSequential: true);
        }
        finally
        {
            if (!HoldsAll)
                await ReleaseFromAsync(0).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the wait for the first lock that this process knows to be contended, if the caller should wait for it alone.</summary>
    private NextWait? FindWaitAlone()
    {
        if (!MayWaitAlone)
            return null;

        var end = Math.Min(_next + _locksPerCall, _locks.Length);
        for (var position = _next; position < end; position++)
        {
            if (_acquirer.Table.GetUse(_locks[position]) == LocalUse.Contended)
                return IsWorthWaitingAlone(position) ? new NextWait(position, IsContended: true) : null;
        }

        return null;
    }

    // After a wait alone, the preceding locks are acquired while the contended lock is held. That adds no round trip if the last lock needs a call too.
    private bool IsWorthWaitingAlone(int position) => position < _locks.Length - 1 && _acquirer.Table.GetUse(_locks[^1]) == LocalUse.None;

    /// <summary>Acquires the next free locks in one call. Returns the wait that must follow, or null if no lock was busy.</summary>
    private async ValueTask<NextWait?> AcquireFreeLocksAsync()
    {
        var locks = SelectLocksForCall();
        var isCallUseful = locks.Count > 0 && _next < _locks.Length - 1;
        if (!isCallUseful)
            return new NextWait(_next, IsContended: _acquirer.Table.GetUse(_locks[_next]) == LocalUse.Contended);

        JointAttempt? result;
        try
        {
            result = await _acquirer.AcquireUntilBusyAsync(locks, tokenCount: 1 + _expectedFollowers, _cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException failure) when (_wait.Remaining != TimeSpan.Zero && locks[0].ContinuesWaitingAfter(failure))
        {
            // The wait for an individual lock continues until Redis has recovered.
            return new NextWait(_next, IsContended: false);
        }

        if (result is not { } attempt)
        {
            _canShareCalls = false;
            return new NextWait(_next, IsContended: false);
        }

        foreach (var lease in attempt.Leases)
        {
            _leases[_next] = lease;
            SkipHeldLocks();
        }

        if (attempt.Leases.Length == locks.Count)
        {
            _locksPerCall = Math.Min(2 * _locksPerCall, _locks.Length);
            return null;
        }

        return new NextWait(_next, IsContended: attempt.Busy is { HasWaiters: true }, WasJustHeld: attempt.Busy is not null);
    }

    /// <summary>Returns the next missing locks, up to the first one that has a local queue.</summary>
    private List<RedisLock> SelectLocksForCall()
    {
        var locks = new List<RedisLock>();
        for (var position = _next; position < _locks.Length && locks.Count < _locksPerCall && _canShareCalls; position++)
        {
            if (_leases[position] is not null)
                continue;
            if (_acquirer.Table.GetUse(_locks[position]) != LocalUse.None)
                break;
            locks.Add(_locks[position]);
        }

        return locks;
    }

    /// <summary>Releases the locks that must not be held during a wait, and then waits. Returns the conflict, or null if there was none.</summary>
    private async ValueTask<MultiLockConflict?> WaitAsync(NextWait wait)
    {
        var position = wait.Position;
        var waitsAlone = position > _next || (wait.IsContended && MayWaitAlone && IsWorthWaitingAlone(position));
        if (waitsAlone)
            _waitsAlone++;
        await ReleaseFromAsync(waitsAlone ? 0 : position).ConfigureAwait(false);

        // Metrics and traces are recorded by RedisLock, which MultiLockWaiter bypasses.
        var conflict = _locks[position].IsObserved
            ? await WaitWithTelemetryAsync(position).ConfigureAwait(false)
            : await CreateWaiter(position).Start(_acquirer.Now, wait.WasJustHeld).ConfigureAwait(false);

        SkipHeldLocks();
        _locksPerCall = Math.Max(_locksPerCall / 2, MinLocksPerCall);
        _holdsContendedLock |= wait.IsContended;
        _expectedFollowers = _leases[position] is RedisLease lease ? lease.RemainingPasses : 0;
        return conflict;
    }

    private MultiLockWaiter CreateWaiter(int position) => new(_locks, _leases, position, _acquirer.Table, _wait.Remaining, _onConflict, _cancellationToken);

    private async ValueTask<MultiLockConflict?> WaitWithTelemetryAsync(int position)
    {
        // Deadlock detection must know which leases the caller holds during the wait.
        if (_next > 0)
            FlowLeases.AddToFlow(new ArraySegment<ILockLease>(_leases!, 0, _next));

        var redisLock = _locks[position];
        try
        {
            _leases[position] = await redisLock.AcquirePartAsync(_wait.Remaining, _onConflict, _cancellationToken).ConfigureAwait(false);
            return _leases[position] is null ? new MultiLockConflict(redisLock.Name) : null;
        }
        catch (LockConflictException conflict)
        {
            return MultiLockConflict.From(conflict);
        }
    }

    /// <summary>Releases the locks at the specified position and after it.</summary>
    private Task ReleaseFromAsync(int start)
    {
        List<Task>? releases = null;
        for (var position = start; position < _leases.Length; position++)
        {
            if (_leases[position] is not { } lease)
                continue;
            _leases[position] = null;
            releases ??= [];
            releases.Add(LockLease.ReleaseUnusedAsync(lease).AsTask());
        }

        if (releases is null)
            return Task.CompletedTask;

        _next = Math.Min(_next, start);
        _holdsContendedLock = false;
        return Task.WhenAll(releases);
    }

    private void SkipHeldLocks()
    {
        while (!HoldsAll && _leases[_next] is not null)
            _next++;
    }

    private ILockLease[] GetLeasesInCallerOrder()
    {
        var leases = new ILockLease[_leases.Length];
        for (var position = 0; position < _order.Length; position++)
            leases[_order[position]] = _leases[position]!;
        return leases;
    }

    /// <summary>Describes the lock that the caller waits for next.</summary>
    /// <param name="Position">The position of the lock in the acquisition order.</param>
    /// <param name="IsContended">Whether the lock already has waiters.</param>
    /// <param name="WasJustHeld">Whether Redis has just reported that the lock is held.</param>
    private readonly record struct NextWait(int Position, bool IsContended, bool WasJustHeld = false);
}
