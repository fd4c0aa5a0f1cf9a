using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Core.Locks.MultiLocks;
using RedisLocking.Core.Threads;

namespace RedisLocking.Core.Locks;

/// <summary>
/// The life of a lease, which is the same for all providers. A lease is held until one of these happens: it
/// is released, lost, detached, closed with its session, or replaced by an upgrade or a downgrade. The provider adds its clock and the release in its
/// store.
/// </summary>
internal abstract class LockLease : ILockLease, IDetachable, IReplaceableLease
{
    private const int Held = 0, IsLost = 1, IsReleased = 2, IsUpgraded = 3, IsDowngraded = 4, IsDetached = 5, IsClosed = 6;

    private int _state;
    private CancellationTokenSource? _lost;
    private CancellationTokenSource? _ended;
    private TaskCompletionSource<bool>? _release;
    private LeaseSuccession? _succession;

    protected LockLease(FencingToken fencingToken) => FencingToken = fencingToken;

    public abstract LockName Name { get; }

    public abstract string LeaseId { get; }

    public abstract TimeSpan? Ttl { get; }

    /// <summary>The rules of the provider that granted the lease.</summary>
    public abstract FlowRules Rules { get; }

    public FencingToken FencingToken { get; }

    /// <summary>What the lease gives.</summary>
    public abstract LockAccess Access { get; }

    public CancellationToken Lost
    {
        get
        {
            LoseIfExpired();
            return (Volatile.Read(ref _lost) ?? MakeLost()).Token;
        }
    }

    /// <summary>Like <see cref="Lost"/>, but also cancelled by a release, a detach or an exchange. For calls that share the lease.</summary>
    public CancellationToken Ended => Lost is { IsCancellationRequested: true } lost ? lost : (Volatile.Read(ref _ended) ?? MakeEnded()).Token;

    public bool IsReplaced => Volatile.Read(ref _state) is IsUpgraded or IsDowngraded or IsDetached;

    public ILockLease Latest => Volatile.Read(ref _succession)?.Latest ?? this;

    public CancellationToken LostWithReplacements => this switch
    {
        not IReadWriteLease => Lost,
        { IsReplaced: true, Succession.Latest.WasReleasedTooLate: true } => new CancellationToken(canceled: true),
        _ => Succession.Lost,
    };

    /// <summary>Whether the lease still has the lock, by the clock now.</summary>
    public bool IsLive
    {
        get
        {
            LoseIfExpired();
            return IsHeld;
        }
    }

    /// <summary>Whether the lease was not released, lost, detached or replaced.</summary>
    public bool IsHeld => Volatile.Read(ref _state) == Held;

    /// <summary>Whether a detached lease has replaced this lease.</summary>
    public bool WasDetached => Volatile.Read(ref _state) == IsDetached;

    /// <summary>Whether a writer's lease has replaced this lease.</summary>
    protected bool WasUpgraded => Volatile.Read(ref _state) == IsUpgraded;

    /// <summary>Whether <see cref="MarkUnused"/> was called for the lease.</summary>
    protected bool IsGivenBack { get; private set; }

    /// <summary>Why the lease was lost, as the end of a sentence.</summary>
    protected abstract string WhyLost { get; }

    private bool IsLostOrClosed => Volatile.Read(ref _state) is IsLost or IsClosed;

    private bool WasReleasedTooLate => Volatile.Read(ref _release)?.Task is { IsCompletedSuccessfully: true, Result: false };

    private LeaseSuccession Succession => Volatile.Read(ref _succession) ?? Interlocked.CompareExchange(ref _succession, new(this), null) ?? _succession;

    public void ThrowIfLost()
    {
        LoseIfExpired();
        switch (Volatile.Read(ref _state))
        {
            case IsLost:
                throw new LockLostException(Name, $"The lease of lock '{Name}' is lost: {WhyLost}. Somebody else may hold it now.");
            case IsReleased:
                throw new LockLostException(Name, $"The lease of lock '{Name}' was released.");
            case IsClosed:
                throw new LockLostException(Name, $"The lease of lock '{Name}' ended when its session was closed.");
            case IsUpgraded:
                throw new LockLostException(Name, $"The lease of lock '{Name}' was upgraded: the writer's lease took its place.");
            case IsDowngraded:
                throw new LockLostException(Name, $"The lease of lock '{Name}' was downgraded: a reader's lease took its place.");
            case IsDetached:
                throw new LockLostException(Name, $"The lease of lock '{Name}' was detached: its handle has it now.");
        }
    }

    public ValueTask<bool> ReleaseAsync()
    {
        if (Volatile.Read(ref _release) is { } already)
            return new ValueTask<bool>(already.Task);

        var answer = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _release, answer, null) is { } earlier)
            return new ValueTask<bool>(earlier.Task);

        var state = Interlocked.CompareExchange(ref _state, IsReleased, Held);
        if (state == Held)
            EndByHolder();
        if (state is IsUpgraded or IsDowngraded or IsDetached)
            answer.SetResult(true); // The lease had the lock when the next lease, or the handle, replaced it.
        else
            BeginRelease(answer);
        return new ValueTask<bool>(answer.Task);
    }

    /// <summary>
    /// Releases the lock of a lost or closed lease on behalf of its session. The holder might still be working while another caller
    /// acquires the lock, so its own <see cref="ReleaseAsync"/> then returns false. If the holder has already released, waits for that release.
    /// </summary>
    /// <exception cref="LockUnavailableException">The store didn't confirm the release.</exception>
    public async Task RevokeAsync()
    {
        if (IsReplaced)
            return;

        var holderResult = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (Interlocked.CompareExchange(ref _release, holderResult, null) is { } holderRelease)
        {
            await holderRelease.Task.ConfigureAwait(false);
            return;
        }

        try
        {
            var release = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            BeginRelease(release);
            await release.Task.ConfigureAwait(false);
        }
        finally
        {
            holderResult.SetResult(false);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask DisposeAsync()
    {
        var wasHeld = IsHeld;
        var release = ReleaseAsync().AsTask();

        // The next call of a blocked thread would wait for the thread pool, which follows the releases in the background.
        if (wasHeld && BlockedThread.Current is null && TryContinueInBackground(release))
            return;
        try
        {
            await BlockedThread.Relay(release).ConfigureAwait(false);
        }
        catch (LockUnavailableException)
        {
            // The provider has logged the failure, and makes sure that the lock is freed. An exception here would hide one that the holder's
            // block may have thrown.
        }
    }

    /// <summary>Lets <see cref="LeaseOptions.MinHold"/> count from now. Call it before a caller gets a lease that has waited for other locks.</summary>
    public virtual void RestartMinHold()
    {
    }

    /// <summary>Disposes a lease that no caller has used. Its lock is free at once, whatever its <see cref="LeaseOptions.MinHold"/>.</summary>
    public static ValueTask GiveBackAsync(ILockLease unused)
    {
        MarkUnused(unused);
        return unused.DisposeAsync();
    }

    /// <summary>Lets the release of the lease free its lock at once, whatever its <see cref="LeaseOptions.MinHold"/>.</summary>
    public static void MarkUnused(ILockLease unused)
    {
        foreach (var single in unused is JointLease joint ? joint.Parts : [unused])
            (single as LockLease)?.IsGivenBack = true;
    }

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        DetachedTtl.ThrowIfOutOfRange(ttl);
        return cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<LeaseHandle>(cancellationToken) : DetachAloneAsync(ttl);
    }

    public async ValueTask<Detachment> DetachPartAsync(TimeSpan? ttl)
    {
        ThrowIfLost();
        var detachment = await DetachCoreAsync(ttl).ConfigureAwait(false);
        if (Interlocked.CompareExchange(ref _state, IsDetached, Held) == Held)
        {
            EndByHolder();
            OnDetached();
            return detachment;
        }

        // The lease was released or lost while the store detached it, so no caller gets the handle.
        await detachment.Lease.ReleaseAsync().ConfigureAwait(false);
        ThrowIfLost();
        return detachment;
    }

    /// <summary>
    /// Ends the lease like a release, because a lease of <paramref name="mode"/> replaces it. Returns false if it has already ended. It calls no other
    /// code, so it can run under a gate. Call <see cref="EndExchanged"/> afterwards, outside of the gate.
    /// </summary>
    public bool TryExchange(LockMode mode) =>
        Interlocked.CompareExchange(ref _state, mode == LockMode.Write ? IsUpgraded : IsDowngraded, Held) == Held;

    /// <summary>Call it once, after <see cref="TryExchange"/> has returned true.</summary>
    public void EndExchanged() => EndByHolder();

    /// <summary>Records the lease that has replaced this one in an exchange. Call it before the holder gets that lease.</summary>
    public void ContinueAs(LockLease next)
    {
        Volatile.Write(ref next._succession, Succession);
        Succession.Add(next);
    }

    /// <summary>
    /// Ends the lease because its session is closed. This is like a release, but <see cref="Lost"/> notifies the holder. Call <see cref="RevokeAsync"/>
    /// afterwards to release the lock.
    /// </summary>
    public void Close()
    {
        if (Interlocked.CompareExchange(ref _state, IsClosed, Held) != Held)
            return;

        SignalLost();
        OnEnded(lost: false);
    }

    /// <summary>
    /// Ends many leases as lost, or like <see cref="Close"/>, and cancels their tokens together. Returns those that were still held.
    /// Call <see cref="ReportEnd"/> for each of them.
    /// </summary>
    public static List<TLease> SignalAll<TLease>(IEnumerable<TLease> leases, bool lost)
        where TLease : LockLease
    {
        List<TLease> ended = [];
        List<CancellationTokenSource> sources = [];
        foreach (var lease in leases)
        {
            if (Interlocked.CompareExchange(ref lease._state, lost ? IsLost : IsClosed, Held) != Held)
                continue;
            ended.Add(lease);
            if (Volatile.Read(ref lease._lost) is { } source)
                sources.Add(source);
        }

        LossThreads.Cancel(CollectionsMarshal.AsSpan(sources));
        return ended;
    }

    /// <summary>Call it once, for a lease that <see cref="SignalAll"/> has ended.</summary>
    public void ReportEnd() => OnEnded(lost: Volatile.Read(ref _state) == IsLost);

    /// <summary>Turns the lease into a detached lease in the store.</summary>
    /// <exception cref="LockLostException">The lease no longer had the lock.</exception>
    protected abstract ValueTask<Detachment> DetachCoreAsync(TimeSpan? ttl);

    /// <summary>Called once after <see cref="OnEnded"/>, when the detached lease has the lock.</summary>
    protected virtual void OnDetached()
    {
    }

    /// <summary>Whether the lease has expired, by the provider's clock now.</summary>
    protected abstract bool IsExpired();

    /// <summary>Releases the lock in the store. The answer is whether the lease still had it. Called once.</summary>
    protected abstract void BeginRelease(TaskCompletionSource<bool> answer);

    /// <summary>Whether the provider takes over the release of a disposed lease, so that the holder need not wait.</summary>
    protected virtual bool TryContinueInBackground(Task<bool> release) => false;

    /// <summary>Called once, when the lease ends: before its release is sent, or after it was replaced, detached or lost.</summary>
    protected abstract void OnEnded(bool lost);

    /// <summary>Marks the lease as lost and signals this. Returns false if it had already ended.</summary>
    protected bool Lose()
    {
        if (Interlocked.CompareExchange(ref _state, IsLost, Held) != Held)
            return false;

        SignalLost();
        OnEnded(lost: true);
        return true;
    }

    private async ValueTask<LeaseHandle> DetachAloneAsync(TimeSpan? ttl) => HandleText.Write([(await DetachPartAsync(ttl).ConfigureAwait(false)).Grant]);

    private void LoseIfExpired()
    {
        if (IsHeld && IsExpired())
            Lose();

        // The thread that ended the lease may not have got to its token yet.
        if (IsLostOrClosed)
            SignalLost();
    }

    private void EndByHolder()
    {
        if (Volatile.Read(ref _ended) is { } ended)
            LossThreads.Cancel(ended);
        OnEnded(lost: false);
    }

    // The order of the checks is that of MakeLost.
    private CancellationTokenSource MakeEnded()
    {
        var made = CancellationTokenSource.CreateLinkedTokenSource(Lost);
        if (Interlocked.CompareExchange(ref _ended, made, null) is { } earlier)
        {
            made.Dispose();
            return earlier;
        }

        if (!IsHeld)
            LossThreads.Cancel(made);
        return made;
    }

    private void SignalLost()
    {
        if (Volatile.Read(ref _lost) is { IsCancellationRequested: false } lost)
            LossThreads.Cancel(lost);
    }

    // Created when it is first read, because most holders never do, and it would be the largest part of a lease. This method checks for a loss after it
    // has written the source, and the loss checks for a source after it has written the state, each with a memory barrier. So one of them sees the other.
    private CancellationTokenSource MakeLost()
    {
        var made = new CancellationTokenSource();
        if (Interlocked.CompareExchange(ref _lost, made, null) is { } earlier)
            return earlier;
        if (IsLostOrClosed)
            made.Cancel();
        return made;
    }
}
