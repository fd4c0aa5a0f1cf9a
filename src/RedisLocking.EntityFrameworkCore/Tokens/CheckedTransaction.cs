using System.Collections.Concurrent;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>
/// Tracks one transaction of a context: the locks whose fencing tokens must be checked before it commits, and the rows that it has locked in the fence table.
/// </summary>
/// <param name="identity">
/// The EF Core transaction, the transaction of a <c>TransactionScope</c>, the <c>DbTransaction</c> of a hidden transaction, or a <see cref="CombinedCommand"/>.
/// A <c>DbTransaction</c> isn't generally a suitable identity, because Npgsql reuses one instance for all transactions of a connection.
/// </param>
internal sealed class CheckedTransaction(object identity)
{
    private readonly HashSet<HeldLock> _locksAfterSnapshot = [];
    private volatile LockSet _lockedRows = [];
    private volatile bool _hasEnded;
    private RowUpdateGate? _updateGate;

    // The locks of all requests that have started inside the transaction. These requests can run in parallel.
    private ConcurrentQueue<HeldLock>? _innerLocks;

    public object Identity => identity;

    /// <summary>Gets the underlying transaction, or null for a <c>TransactionScope</c> or a combined write.</summary>
    public DbTransaction? DriverTransaction { get; } = identity as DbTransaction ?? (identity as IDbContextTransaction)?.GetDbTransaction();

    /// <summary>Gets the locks whose tokens must pass the check before the transaction can commit.</summary>
    public LockSet Locks { get; private set; } = [];

    /// <summary>Gets the gate that is closed while this transaction updates its fence rows and commits.</summary>
    public RowUpdateGate UpdateGate => LazyInitializer.EnsureInitialized(ref _updateGate, static () => new RowUpdateGate());

    /// <summary>Gets the exception with which a check has rejected the transaction. If it's set, the transaction can commit nothing.</summary>
    public LockLostException? Rejection { get; private set; }

    /// <summary>Gets whether this is the library-managed transaction around a single command, which isn't registered with EF Core.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Gets whether the transaction is known to have sent a statement, so that it has a server connection even behind a pooler.</summary>
    public bool HasSentStatement { get; private set; }

    /// <summary>Gets the time at which a handler received the transaction. It's null after the handler has used it.</summary>
    public ClockReading? UnusedSince { get; private set; }

    /// <summary>Gets whether the transaction has sent a command at an isolation level that creates a snapshot for all later reads.</summary>
    public bool HasSnapshot { get; private set; }

    /// <summary>Gets a lock whose recorded token the snapshot doesn't contain. If it's set, the transaction must not write.</summary>
    public HeldLock? MissingFromSnapshot { get; private set; }

    /// <summary>Gets whether this is the hidden transaction of a save that has failed, so that its commit has stored nothing.</summary>
    public bool HasFailedSave { get; private set; }

    /// <summary>Gets whether the transaction is known to be able to use the fence table.</summary>
    public bool CanUseFenceTable { get; private set; }

    /// <summary>Gets the ID of the transaction's database session, or null if the database hasn't reported it.</summary>
    public object? SessionId { get; private set; }

    /// <summary>
    /// Gets the effect of the commit. It's <see cref="SqlEffect.Write"/> after EF Core has written, <see cref="SqlEffect.RawWrite"/> if only other code might
    /// have written, and <see cref="SqlEffect.Read"/> otherwise.
    /// </summary>
    public SqlEffect Effect { get; private set; } = SqlEffect.Read;

    /// <summary>Gets whether the transaction is known to have committed. It remains false if the application commits through the driver.</summary>
    public bool HasCommitted { get; private set; }

    /// <summary>Gets the clock that measures the idle time, or null if the transaction has no locks.</summary>
    public IdleClock? IdleClock { get; private set; }

    /// <summary>Gets whether the commit might have been sent, so that a lost connection doesn't prove that the transaction was rolled back.</summary>
    public bool IsCommitSent { get; private set; }

    /// <summary>Gets a callback that disposes an idle limit however the transaction ends, or null if its end can't be observed.</summary>
    public Action<IAsyncDisposable>? ScheduleIdleLimitRemoval { get; private set; }

    public HolderMarks Marks => field ??= new HolderMarks();

    /// <summary>Gets the locks for which <see cref="PauseProtection"/> has prepared the transaction.</summary>
    public LockSet ProtectedLocks { get; private set; } = [];

    /// <summary>Gets the idle time after which the database terminates the transaction, or null if that limit must still be set.</summary>
    public TimeSpan? IdleLimit { get; private set; }

    /// <summary>Gets an object that removes the idle limit from the connection when it's disposed.</summary>
    public IAsyncDisposable? IdleLimitRemover { get; private set; }

    public bool IsOpen => identity is Transaction
        ? ScopeTransaction.GetStatus(Scope) == TransactionStatus.Active
        : !_hasEnded && !HasCommitted && (DriverTransaction is null || LocalTransaction.FindOpenConnection(DriverTransaction) is not null);

    /// <summary>Gets the isolation level. Read it only while the transaction is open, because SqlClient otherwise throws on the next rollback.</summary>
    public IsolationLevel IsolationLevel => DriverTransaction?.IsolationLevel ?? ScopeIsolationLevel;

    /// <summary>Gets whether the level is at least <c>REPEATABLE READ</c>. Read it only while the transaction is open.</summary>
    public bool HasRepeatableReads => IsolationLevel >= IsolationLevel.RepeatableRead;

    /// <summary>Gets the transaction of the <c>TransactionScope</c>. Use it only if <see cref="DriverTransaction"/> is null.</summary>
    private Transaction Scope => (Transaction)identity;

    private IsolationLevel ScopeIsolationLevel => Scope.IsolationLevel switch
    {
        System.Transactions.IsolationLevel.RepeatableRead => IsolationLevel.RepeatableRead,
        System.Transactions.IsolationLevel.Serializable => IsolationLevel.Serializable,
        System.Transactions.IsolationLevel.Snapshot => IsolationLevel.Snapshot,
        _ => IsolationLevel.ReadCommitted,
    };

    /// <summary>Creates the state of a transaction. For a <c>TransactionScope</c>, it also subscribes to the outcome, which EF Core doesn't report.</summary>
    public static CheckedTransaction Create(object identity)
    {
        var transaction = new CheckedTransaction(identity);
        if (identity is Transaction scope)
        {
            scope.TransactionCompleted += (_, ended) =>
                transaction.HasCommitted = ScopeTransaction.GetStatus(ended.Transaction!) == TransactionStatus.Committed;
        }

        return transaction;
    }

    /// <summary>Makes the commit depend on the locks.</summary>
    public void DependOn(LockSet locks)
    {
        var added = locks.Except(Locks);
        if (added is [var first, ..])
            IdleClock ??= new IdleClock(first.Time);

        Locks = Locks.Union(added);
        foreach (var held in added)
            held.AddTransaction(this);
    }

    /// <summary>Waits until no other transaction of the same leases is updating a fence row. Call this before each statement.</summary>
    public async Task WaitForRowUpdatesAsync(CancellationToken cancellationToken)
    {
        foreach (var held in Locks)
        {
            foreach (var other in held.GetTransactionsOtherThan(this))
                await other.UpdateGate.WaitAsync(held, cancellationToken).ConfigureAwait(false);
        }
    }

    public void OnWrapped(Action<IAsyncDisposable> scheduleIdleLimitRemoval) => ScheduleIdleLimitRemoval = scheduleIdleLimitRemoval;

    /// <summary>Reports that a handler receives the transaction, or with null, that it has used it.</summary>
    public void OnUnusedSince(ClockReading? time) => UnusedSince = time;

    public void OnStatementSent() => HasSentStatement = true;

    public void OnCommandStarting()
    {
        HasSentStatement = true;
        UnusedSince = null;
        IdleClock?.OnCommandStarting();
    }

    public void OnTableAccessKnown(bool canUseFenceTable, object? sessionId)
    {
        CanUseFenceTable = canUseFenceTable;
        SessionId = sessionId;
    }

    /// <summary>Reports a command that can make the transaction read-only, or select a schema without the fence table.</summary>
    public void OnSettingChanged() => CanUseFenceTable = false;

    public void OnSnapshotCreated() => HasSnapshot = true;

    public void OnTokenMissingFromSnapshot(HeldLock held) => MissingFromSnapshot ??= held;

    public void OnRejected(LockLostException rejection) => Rejection = rejection;

    public void OnSaveFailed() => HasFailedSave = true;

    public void OnSendingCommit() => IsCommitSent = true;

    /// <summary>Reports that the database hasn't run the commit, because a previous statement of the same command has failed.</summary>
    public void OnCommitSkipped() => IsCommitSent = false;

    public void OnCommitted() => HasCommitted = true;

    /// <summary>Updates <see cref="Effect"/> for a command that might write.</summary>
    public void OnWrite(SqlEffect effect)
    {
        if (Effect != SqlEffect.Write)
            Effect = effect;
    }

    /// <summary>Determines whether both objects represent one database transaction, which multiple contexts can share.</summary>
    public bool IsSameAs(CheckedTransaction other) =>
        DriverTransaction is null ? identity.Equals(other.Identity) : DriverTransaction == other.DriverTransaction;

    public void OnInnerRequestStarted(HeldLock held) => LazyInitializer.EnsureInitialized(ref _innerLocks, static () => []).Enqueue(held);

    /// <summary>Makes the commit depend on each lock of an inner request whose token any context has recorded.</summary>
    public void DependOnRecordedInnerLocks() => DependOn([.. _innerLocks?.Where(static held => held.WasRecorded) ?? []]);

    /// <summary>Reports locks that have become part of the transaction after it created its snapshot.</summary>
    public void AddLocksAfterSnapshot(IEnumerable<HeldLock> locks)
    {
        lock (_locksAfterSnapshot)
            _locksAfterSnapshot.UnionWith(locks);
    }

    /// <summary>Returns those of the locks that were passed to <see cref="AddLocksAfterSnapshot"/>, each only once.</summary>
    public LockSet TakeLocksAfterSnapshot(LockSet locks)
    {
        lock (_locksAfterSnapshot)
            return locks.FindAll(_locksAfterSnapshot.Remove);
    }

    public bool HasLockedRow(HeldLock held) => _lockedRows.Contains(held);

    /// <summary>
    /// Returns whether the transaction has locked the row for this lease and for a newer lease of the same lock. No other holder can have committed between
    /// the two.
    /// </summary>
    public bool HasLockedRowForNewerLease(HeldLock held) => _lockedRows.HasRepeatedNames && HasLockedRow(held) && HasNewerLease(_lockedRows, held);

    /// <summary>Creates the record through which other transactions of the same lease detect that this one has locked the row.</summary>
    public RowHolder CreateRowHolder(HeldLock held, DbConnection connection, bool isExclusive, bool isAutomatic) =>
        new(connection, () => IsOpen && HasLockedRow(held), isExclusive, isAutomatic, SessionId);

    public void MarkRowsLocked(LockSet locks) => _lockedRows = _lockedRows.Union(locks);

    /// <summary>Marks all rows as unlocked, because the database might have released them. Returns the locks whose rows were locked.</summary>
    public LockSet ForgetRowLocks()
    {
        var forgotten = _lockedRows;
        _lockedRows = [];

        // On PostgreSQL, a rollback to a savepoint also undoes the marks and the idle limit.
        ProtectedLocks = [];
        IdleLimit = null;
        return forgotten;
    }

    public void OnProtected() => ProtectedLocks = Locks;

    public void OnIdleLimitSet(TimeSpan limit, IAsyncDisposable remover)
    {
        // Removing the first limit also removes the later ones.
        IdleLimitRemover ??= remover;
        IdleLimit = limit;
    }

    public ValueTask RemoveIdleLimitAsync() => IdleLimitRemover?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>
    /// Marks a <c>DbTransaction</c> as completed after the context has stopped using it. This doesn't affect a <c>TransactionScope</c>, which can remain
    /// active around a nested scope or after the context is disposed.
    /// </summary>
    public void End() => _hasEnded = true;

    /// <summary>Returns a session that runs statements in the transaction, or null if the driver knows that the transaction has completed.</summary>
    public FencedTransaction? FindSession(DbConnection connection) =>
        DriverTransaction is null ? ScopeTransaction.FromEnlisted(connection, Scope) : LocalTransaction.Find(DriverTransaction);

    private static bool HasNewerLease(LockSet locks, HeldLock held) =>
        locks.Exists(other => other.Entry.Name == held.Entry.Name && other.Entry.Token > held.Entry.Token);
}
