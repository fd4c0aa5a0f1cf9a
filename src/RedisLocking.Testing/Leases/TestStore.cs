using Microsoft.Extensions.Logging;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Core.Locks.Flows;
using RedisLocking.Testing.Faults;
using RedisLocking.Testing.History;

namespace RedisLocking.Testing.Leases;

/// <summary>The shared state of one <see cref="TestLocks"/>: the in-memory provider, the faults, the held locks and the history.</summary>
internal sealed class TestStore(TimeProvider time, DeadlockOptions deadlocks, ILoggerFactory loggers) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<ITestHold> _held = [];
    private volatile bool _isDisposed;

    /// <summary>The provider that grants the locks and finds deadlocks. It knows nothing about the test.</summary>
    public InMemoryLockProvider Inside { get; } =
        new(new() { Deadlocks = { Detect = deadlocks.Detect, SearchAfter = deadlocks.SearchAfter, QuickVictim = deadlocks.QuickVictim } }, time, loggers);

    /// <summary>The rules for the code under test. They do not apply to the holders that the test simulates.</summary>
    public FlowRules Rules { get; } = new(deadlocks, loggers.CreateLogger("RedisLocking.InMemory"));

    public TimeProvider Time => time;

    public bool IsDisposed => _isDisposed;

    public FaultTable Faults { get; } = new();

    public LockHistory History { get; } = new(time);

    /// <summary>In the order of their grants.</summary>
    public IReadOnlyList<ITestHold> Held
    {
        get
        {
            lock (_gate)
                return [.. _held];
        }
    }

    /// <summary>Shows the in-memory provider what the flow holds, until the calling <c>async</c> method returns.</summary>
    public void LendInnerLeases() => FlowLeases.LendInner<TestLease>(Rules, static lease => lease.Inside);

    /// <summary>Simulates a call to the store, with the delay that the test has set.</summary>
    /// <param name="names">The locks that the call concerns.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>Null, or the lock for which the store does not answer, and the fault that causes it.</returns>
    public async ValueTask<(LockName Name, OutageFault Outage)?> ReachAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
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

    /// <summary>Same as <see cref="ReachAsync"/>, but throws during an outage.</summary>
    /// <exception cref="LockUnavailableException">The store does not answer.</exception>
    public async ValueTask ReachOrThrowAsync(IReadOnlyList<LockName> names, CancellationToken cancellationToken)
    {
        if (await ReachAsync(names, cancellationToken).ConfigureAwait(false) is { } failure)
            throw Unavailable(failure.Name);
    }

    /// <summary>Same as <see cref="ReachOrThrowAsync"/>, but also records the outage in the history. For calls that use a lease.</summary>
    /// <exception cref="LockUnavailableException">The store does not answer.</exception>
    public async ValueTask ReachOrRecordAsync(IReadOnlyList<LockName> names, FencingToken? token, CancellationToken cancellationToken)
    {
        if (await ReachAsync(names, cancellationToken).ConfigureAwait(false) is not { } failure)
            return;

        History.Add(LockEventKind.Unavailable, failure.Name, token);
        throw Unavailable(failure.Name);
    }

    public static LockUnavailableException Unavailable(LockName name) =>
        new(name, $"The store did not answer for lock '{name}', because the test has set an outage.");

    /// <summary>Wraps a lease that the in-memory provider has granted.</summary>
    public TestLease Grant(ILockLease granted, TimeSpan? maxHold)
    {
        var lease = granted switch
        {
            IReadWriteLease readWrite => new TestReadWriteLease(readWrite, maxHold, this),
            ILeadership leadership => new TestLeadership(leadership, maxHold, this),
            _ => new TestLease(granted, maxHold, this),
        };
        Start(lease, LockEventKind.Acquired);
        return lease;
    }

    /// <summary>Wraps a detached lease that the code under test has attached to.</summary>
    public TestLease Attach(ILockLease attached)
    {
        var lease = new TestLease(attached, maxHold: null, this);
        Start(lease, LockEventKind.Attached);
        return lease;
    }

    /// <summary>Records that a lease was detached, or was given back to its handle.</summary>
    public void AddDetached(DetachedGrant grant)
    {
        History.Add(LockEventKind.Detached, grant.Name, grant.Token);
        var hold = new TestDetachedHold(grant, this);
        lock (_gate)
        {
            if (!_held.Exists(other => other is TestDetachedHold && other.LeaseId == hold.LeaseId))
                _held.Add(hold);
        }
    }

    /// <summary>Records the end of a detached lease, but only once.</summary>
    /// <returns>False if the end was already recorded.</returns>
    public bool EndDetached(string leaseId, LockEventKind how)
    {
        if (RemoveDetached(leaseId) is not { } ended)
            return false;

        History.Add(how, ended.Name, ended.FencingToken);
        return true;
    }

    /// <summary>A detached lease was released, so all other leases that are attached to it are lost.</summary>
    public void LoseOthersAttached(string leaseId, TestLease? except)
    {
        RemoveDetached(leaseId);
        Lose(hold => hold != except && hold.LeaseId == leaseId, "another caller released the detached lease");
    }

    /// <summary>Ends all matching holds as lost. Returns false if there were none.</summary>
    public bool Lose(Func<ITestHold, bool> matches, string why)
    {
        var lost = false;
        foreach (var hold in Held.Where(matches).OrderBy(hold => hold is TestDetachedHold)) // An attached lease comes before its handle, so that its loss is the one recorded.
            lost |= hold.LoseBecause(why);
        return lost;
    }

    private TestDetachedHold? RemoveDetached(string leaseId)
    {
        lock (_gate)
        {
            var ended = _held.OfType<TestDetachedHold>().FirstOrDefault(hold => hold.LeaseId == leaseId);
            if (ended is not null)
                _held.Remove(ended);
            return ended;
        }
    }

    private void Start(TestLease lease, LockEventKind how)
    {
        lock (_gate)
            _held.Add(lease);

        History.Add(how, lease.Name, lease.FencingToken);
        lease.StartMaxHold();
        if (_isDisposed)
            lease.LoseWithProvider();
        else if (Faults.Find<LossFault>(lease.Name) is not null)
            lease.LoseBecause("the test has set that every lease of it is lost");
    }

    public void Remove(TestLease lease)
    {
        lock (_gate)
            _held.Remove(lease);
    }

    public void Dispose()
    {
        ITestHold[] held;
        lock (_gate)
        {
            if (_isDisposed)
                return;

            _isDisposed = true;
            held = [.. _held];
            _held.RemoveAll(hold => hold is TestDetachedHold);
        }

        Inside.Dispose();
        foreach (var lease in held.OfType<TestLease>())
            lease.LoseWithProvider();
    }
}
