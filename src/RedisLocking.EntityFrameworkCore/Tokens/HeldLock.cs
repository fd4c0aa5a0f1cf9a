using System.Diagnostics;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Tracks the database work under the lease of a single lock. All contexts that work under the lease share one instance.</summary>
internal sealed class HeldLock : ILeaseState
{
    private readonly LeaseStates _states;
    private readonly DateTimeOffset _createdAt;
    private readonly List<CheckedTransaction> _transactions = [];
    private long _rowUpdatedAtTicks;
    private bool _hasOwner = true;

    private HeldLock(ILockLease lease, LeaseStates states, RunningRequest request)
    {
        _states = states;
        Lease = lease;
        Request = FindOwner(lease, request);
        Entry = FenceEntry.FromSingle(lease);
        _createdAt = Now;
        _rowUpdatedAtTicks = _createdAt.UtcTicks;
    }

    public ILockLease Lease { get; }

    public bool IsLost => Lease.Lost.IsCancellationRequested;

    /// <summary>Gets the request that owns the lease. If nested requests share it, that is the outermost one.</summary>
    /// <remarks>A guard can check a lease that no request has yet. Until one does, this is the caller of the guard.</remarks>
    public RunningRequest Request { get; private set; }

    /// <summary>Gets the values that the lease records in its fence row.</summary>
    public FenceEntry Entry { get; }

    /// <summary>
    /// Gets whether a context has recorded the fencing token in any fence table. For a specific table, use <see cref="LeaseFenceState.IsRecorded"/>. Both
    /// properties remain true after a rollback.
    /// </summary>
    public bool WasRecorded => _states.Exists<LeaseFenceState>(static state => state.IsRecorded);

    /// <summary>
    /// Gets whether the lease has a <see cref="LeaseFenceState.Successor"/> in any database, which is a later lease whose token is checked instead of this one.
    /// </summary>
    public bool HasSuccessor => _states.Exists<LeaseFenceState>(static state => state.Successor is not null);

    /// <summary>
    /// Gets the previous leases of this lock whose requests completed in the same scope before their changes were committed. This lease's token must
    /// not cause those changes to be rejected.
    /// </summary>
    public IReadOnlyList<HeldLock> PreviousLeases { get; private set; } = [];

    /// <summary>Gets whether a transaction or unsaved changes still depend on the lease after its request has completed.</summary>
    public bool IsNeededAfterRequest { get; private set; }

    /// <summary>
    /// Gets whether the request has completed and nothing needs the lease anymore: it wasn't lost, and no transaction, unsaved change or request of the
    /// current async flow depends on it. A command that still refers to such a lease has outlived its request.
    /// </summary>
    public bool IsNoLongerNeeded => Request.HasEnded && !IsNeededAfterRequest && !IsLost && !FromCurrentFlow().Contains(this);

    /// <summary>
    /// Gets whether the lease is lost and so old that the cleanup of the fence table might have removed a newer holder's row. A missing row then doesn't
    /// prove that there was no newer holder.
    /// </summary>
    /// <remarks>The limit is half of the minimum age at which a row is removed, which leaves a safety margin.</remarks>
    public bool MayPredateCleanup => IsLost && Now - _createdAt > FenceAge.Min / 2;

    /// <summary>Gets whether a commit that writes must update the fence row, as opposed to only locking it in shared mode.</summary>
    /// <remarks>
    /// The update makes an older snapshot of the next holder fail, but excludes the lease's other writes until the commit. A job or leader often writes in
    /// parallel, and its next holder begins its transactions under the lock, so its row is updated only often enough to outlast the cleanup.
    /// </remarks>
    public bool NeedsRowUpdate =>
        Request.Kind != RequestKind.Job || Now.UtcTicks - Volatile.Read(ref _rowUpdatedAtTicks) > FenceAge.Min.Ticks / 2;

    /// <summary>Gets whether the request might have read from a database under the lease.</summary>
    public bool HasRead { get; private set; }

    /// <summary>Gets whether a write has passed its check, or the application has obtained a transaction that can write without EF Core.</summary>
    public bool HasWritten { get; private set; }

    /// <summary>Gets whether any context or <see cref="SqlFence"/> might have committed a write under the lease.</summary>
    public bool MayHaveCommitted => HasWritten || _states.Exists<LeaseFenceState>(static state => state.HasGuarded);

    /// <summary>Gets whether the handler has read while a previous holder could still commit. A later write then logs warning 110.</summary>
    public bool HasUnprotectedRead { get; private set; }

    /// <summary>Gets whether a rollback has removed the token after the handler had read. All later writes are then rejected.</summary>
    public bool HasRolledBackAfterRead { get; private set; }

    /// <summary>Gets the transaction in which the token was last recorded, or null if that statement autocommitted.</summary>
    public CheckedTransaction? RecordedIn { get; private set; }

    /// <summary>Gets the most recent transaction that has written under the lease, except with <see cref="HasIndependentCommits"/>.</summary>
    public CheckedTransaction? WrittenIn { get; private set; }

    /// <summary>Gets whether the current async flow uses the lease in <c>RunWithFenceAsync</c>, whose work is expected to commit repeatedly.</summary>
    public bool HasIndependentCommits => RunningRequest.Find(static request => request is RunningLease) is not null && IsUsedByRunningLease();

    /// <summary>Gets the semaphore of <see cref="RecordingTurn"/>.</summary>
    public SemaphoreSlim RecordingGate { get; } = new(1);

    public TimeProvider Time => Request.Transactions?.Time ?? TimeProvider.System;

    private DateTimeOffset Now => Time.GetUtcNow();

    /// <summary>Returns the exclusive locks of a request. Read locks and semaphore permits can't be fenced.</summary>
    public static LockSet From(RunningRequest request) => RequestState.Find(request)?.Locks ?? [];

    public static HeldLock GetOrCreate(ILockLease singleLease, RunningRequest request)
    {
        var states = LeaseStates.From(singleLease);
        var held = states.Find<HeldLock>() ?? states.GetOrAdd(new HeldLock(singleLease, states, request));
        if (!Interlocked.Exchange(ref held._hasOwner, true))
            held.Request = FindOwner(singleLease, request);
        return held;
    }

    /// <summary>Returns the locks of a lease that is passed to a guard.</summary>
    public static LockSet ForGuard(ILockLease lease)
    {
        // Like other work outside of a request, such a guard has no default idle limit.
        var caller = RunningRequest.Innermost ?? new RunningRequest("GuardAsync") { Kind = RequestKind.Work };
        return [.. lease.Flatten().Select(GetOrCreateWithoutOwner)];

        HeldLock GetOrCreateWithoutOwner(ILockLease singleLease)
        {
            var states = LeaseStates.From(singleLease);
            return states.Find<HeldLock>() ?? states.GetOrAdd(new HeldLock(singleLease, states, caller) { _hasOwner = false });
        }
    }

    /// <summary>Returns the instance for a lease that a request has already worked under.</summary>
    public static HeldLock From(ILockLease singleLease) => LeaseStates.From(singleLease).Find<HeldLock>() ?? throw new UnreachableException();

    /// <summary>Returns the exclusive locks of all requests in the current async flow.</summary>
    public static LockSet FromCurrentFlow()
    {
        LockSet locks = [];
        foreach (var request in RunningRequest.InCurrentFlow().Reverse())
            locks = RequestState.Find(request)?.CombineWith(locks) ?? locks;
        return locks;
    }

    public void OnReacquired(IReadOnlyList<HeldLock> previousLeases) => PreviousLeases = previousLeases;

    /// <summary>Reports that the lease has a successor. Its links are cleared, so that a loop in one scope doesn't retain every lease.</summary>
    public void OnReplaced() => PreviousLeases = [];

    public void OnNeededAfterRequest() => IsNeededAfterRequest = true;

    public void OnRead() => HasRead = true;

    public void OnUnprotectedRead() => HasUnprotectedRead = true;

    public void OnRolledBackAfterRead() => HasRolledBackAfterRead = true;

    public void OnWrite() => HasWritten = true;

    public void OnWriteChecked(CheckedTransaction? transaction)
    {
        if (!HasIndependentCommits)
            WrittenIn = transaction;
    }

    public void OnRecorded(CheckedTransaction? transaction) => RecordedIn = transaction;

    public void OnRowUpdated() => Volatile.Write(ref _rowUpdatedAtTicks, Now.UtcTicks);

    /// <summary>Determines whether the lease is still held. Unlike <see cref="IsLost"/>, this is accurate directly after the process was paused.</summary>
    public bool IsStillHeld()
    {
        try
        {
            Lease.ThrowIfLost();
            return true;
        }
        catch (LockLostException)
        {
            return false;
        }
    }

    /// <summary>Tracks a transaction whose commit depends on the lease, and removes those that have completed.</summary>
    public void AddTransaction(CheckedTransaction transaction)
    {
        lock (_transactions)
        {
            _transactions.RemoveAll(static other => !other.IsOpen);
            _transactions.Add(transaction);
        }
    }

    public CheckedTransaction[] GetTransactionsOtherThan(CheckedTransaction transaction)
    {
        // This runs for each lock before each statement, so it allocates only if there is another transaction.
        CheckedTransaction[] others = [];
        lock (_transactions)
        {
            foreach (var other in _transactions)
            {
                if (!other.IsSameAs(transaction))
                    others = [.. others, other];
            }
        }

        return others;
    }

    public bool HasOpenTransactionOtherThan(CheckedTransaction transaction) =>
        Array.Exists(GetTransactionsOtherThan(transaction), static other => other.IsOpen);

    private static RunningRequest FindOwner(ILockLease singleLease, RunningRequest request)
    {
        var owner = request;
        for (var enclosing = request.Enclosing; enclosing is not null; enclosing = enclosing.Enclosing)
        {
            if (enclosing.HasLease(singleLease))
                owner = enclosing;
        }

        return owner;
    }

    private bool IsUsedByRunningLease() => RunningRequest.Find(request => request is RunningLease && From(request).Contains(this)) is not null;
}
