using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Testing.Faults;
using RedisLocking.Testing.History;

namespace RedisLocking.Testing.Leases;

/// <summary>Represents the shared state of one <see cref="TestLocks"/>: the in-memory provider, the faults, the held locks and the history.</summary>
internal sealed class TestStore(TimeProvider time, DeadlockOptions deadlocks, ILoggerFactory loggers) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<IHeldLease> _held = [];
    private volatile bool _isDisposed;

    /// <summary>Gets the provider that manages the locks and detects deadlocks. It's unaware of the simulated faults.</summary>
    public InMemoryLockProvider Inner { get; } = CreateInner(time, deadlocks, loggers);

    /// <summary>Gets the deadlock prevention rules for the code under test. They don't apply to the holders that the test simulates.</summary>
    public FlowRules Rules { get; } = new(deadlocks, loggers.CreateLogger("RedisLocking.InMemory"));

    public TimeProvider Time => time;

    public bool IsDisposed => _isDisposed;

    public FaultTable Faults { get; } = new();

    public LockHistory History { get; } = new(time);

    /// <summary>Gets the tracked leases in acquisition order. A detached lease remains in the list after it expires, until a call detects that.</summary>
    public IReadOnlyList<IHeldLease> Held
    {
        get
        {
            lock (_gate)
                return [.. _held];
        }
    }

    /// <summary>
    /// Adds the inner lease of each lease that the current async flow holds to that flow, so that the in-memory provider's deadlock detection knows
    /// which locks a waiter holds. The effect lasts until the calling <c>async</c> method returns.
    /// </summary>
    public void AddInnerLeasesToFlow() => FlowLeases.AddInnerToFlow<TestLease>(Rules, static lease => lease.Inner);

    /// <summary>Simulates a call to the store, with the delay that the test has set.</summary>
    /// <param name="names">The locks that the call accesses.</param>
    /// <param name="cancellationToken">A cancellation token that cancels the call.</param>
    /// <returns>The first lock that has an outage, together with its fault, or null if there is no outage.</returns>
    public async ValueTask<(LockName Name, OutageFault Outage)?> SimulateCallAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
    {
        var delay = names.Max(name => Faults.Find<DelayFault>(name)?.Delay ?? TimeSpan.Zero);
        if (delay > TimeSpan.Zero)
            await Task.Delay(delay, time, cancellationToken).ConfigureAwait(false);

        foreach (var name in names)
        {
            if (Faults.Find<OutageFault>(name) is { } outage)
                return (name, outage);
        }

        return null;
    }

    /// <summary>Simulates a call like <see cref="SimulateCallAsync"/>, but throws during an outage.</summary>
    /// <exception cref="LockUnavailableException">The store does not respond.</exception>
    public async ValueTask SimulateCallOrThrowAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
    {
        var callResult = await SimulateCallAsync(names, cancellationToken).ConfigureAwait(false);
        if (callResult is { } failure)
            throw CreateUnavailableException(failure.Name);
    }

    /// <summary>
    /// Simulates a call like <see cref="SimulateCallOrThrowAsync"/>, and also records an outage in the history. Acquire attempts don't use this
    /// method, because they record their results themselves.
    /// </summary>
    /// <exception cref="LockUnavailableException">The store does not respond.</exception>
    public async ValueTask SimulateCallAndRecordOutageAsync(
        IReadOnlyList<LockName> names, FencingToken? fencingToken, CancellationToken cancellationToken)
    {
        var callResult = await SimulateCallAsync(names, cancellationToken).ConfigureAwait(false);
        if (callResult is not { } failure)
            return;

        History.Add(LockEventKind.Unavailable, failure.Name, fencingToken);
        throw CreateUnavailableException(failure.Name);
    }

    public static LockUnavailableException CreateUnavailableException(LockName name) =>
        new(name, $"The store is unavailable for lock '{name}', because the test is simulating an outage.");

    /// <summary>Wraps a lease that was acquired from the in-memory provider, and records it as held.</summary>
    public TestLease WrapLease(ILockLease granted, TimeSpan? maxHold)
    {
        var lease = granted switch
        {
            IReadWriteLease readWrite => new TestReadWriteLease(readWrite, maxHold, this),
            ILeadership leadership => new TestLeadership(leadership, maxHold, this),
            _ => new TestLease(granted, maxHold, this),
        };
        Track(lease, LockEventKind.Acquired);
        return lease;
    }

    /// <summary>Wraps a detached lease that the code under test has attached to, and records it as held.</summary>
    public TestLease WrapAttachedLease(ILockLease attached)
    {
        var lease = new TestLease(attached, maxHold: null, this);
        Track(lease, LockEventKind.Attached);
        return lease;
    }

    /// <summary>Records that a lease was detached, or was returned to its handle.</summary>
    public void AddDetached(DetachedGrant grant)
    {
        History.Add(LockEventKind.Detached, grant.Name, grant.Token);
        var heldLease = new HeldDetachedLease(grant, this);
        lock (_gate)
        {
            if (!_held.Exists(other => other is HeldDetachedLease && other.LeaseId == heldLease.LeaseId))
                _held.Add(heldLease);
        }
    }

    /// <summary>Records that a detached lease was released or lost, unless that was already recorded.</summary>
    /// <returns><see langword="false"/> if it was already recorded; otherwise, <see langword="true"/>.</returns>
    public bool RecordDetachedLeaseEnd(string leaseId, LockEventKind eventKind)
    {
        var ended = RemoveDetached(leaseId);
        if (ended is null)
            return false;

        History.Add(eventKind, ended.Name, ended.FencingToken);
        return true;
    }

    /// <summary>Stops tracking a detached lease that was released, and marks the leases that are attached to it as lost.</summary>
    /// <param name="leaseId">The ID of the detached lease.</param>
    /// <param name="except">The attached lease that performed the release, or null if it was released through its handle.</param>
    public void OnDetachedLeaseReleased(string leaseId, TestLease? except)
    {
        RemoveDetached(leaseId);
        RevokeWhere(heldLease => heldLease != except && heldLease.LeaseId == leaseId, "another caller released the detached lease");
    }

    /// <summary>Marks all matching leases as lost. Returns false if there were none.</summary>
    public bool RevokeWhere(Func<IHeldLease, bool> matches, string reason)
    {
        var anyLost = false;

        // An attached lease and its detached lease are both tracked. Revoke the attached lease first, so that the loss is recorded for it.
        var attachedFirst = Held.Where(matches).OrderBy(heldLease => heldLease is HeldDetachedLease);
        foreach (var heldLease in attachedFirst)
            anyLost |= heldLease.Revoke(reason);
        return anyLost;
    }

    // The in-memory provider gets only the deadlock detection options. The prevention options are enforced through the Rules property instead, so
    // that they don't affect simulated holders.
    private static InMemoryLockProvider CreateInner(TimeProvider time, DeadlockOptions deadlocks, ILoggerFactory loggers) =>
        new(
            options: new() { Deadlocks = { Detect = deadlocks.Detect, SearchAfter = deadlocks.SearchAfter, QuickVictim = deadlocks.QuickVictim } },
            time,
            loggers);

    private HeldDetachedLease? RemoveDetached(string leaseId)
    {
        lock (_gate)
        {
            var ended = _held.OfType<HeldDetachedLease>().FirstOrDefault(heldLease => heldLease.LeaseId == leaseId);
            if (ended is not null)
                _held.Remove(ended);
            return ended;
        }
    }

    private void Track(TestLease lease, LockEventKind eventKind)
    {
        lock (_gate)
            _held.Add(lease);

        History.Add(eventKind, lease.Name, lease.FencingToken);
        lease.StartMaxHold();
        if (_isDisposed)
            lease.OnProviderDisposed();
        else if (Faults.Find<LossFault>(lease.Name) is not null)
            lease.Revoke("the test called LoseWhenGranted for this lock");
    }

    public void Remove(TestLease lease)
    {
        lock (_gate)
            _held.Remove(lease);
    }

    public void Dispose()
    {
        IHeldLease[] held;
        lock (_gate)
        {
            if (_isDisposed)
                return;

            _isDisposed = true;
            held = [.. _held];
            _held.RemoveAll(heldLease => heldLease is HeldDetachedLease);
        }

        Inner.Dispose();
        foreach (var lease in held.OfType<TestLease>())
            lease.OnProviderDisposed();
    }
}
