using System.Collections.Concurrent;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// Represents the fence's state for one transaction of a context: the locks that its commit depends on, and the fence rows that it has locked.
/// </summary>
/// <param name="identity">
/// The EF Core transaction, the transaction of a <c>TransactionScope</c>, or the <c>DbTransaction</c> of a hidden transaction. A <c>DbTransaction</c> isn't
/// generally a suitable identity, because Npgsql reuses one instance for all transactions of a connection.
/// </param>
internal sealed class GuardedTransaction(object identity)
{
    private readonly HashSet<HeldLock> _held = [];
    private volatile bool _hasEnded;

    public object Identity => identity;

    /// <summary>Gets the underlying transaction, or null in a <c>TransactionScope</c>.</summary>
    public DbTransaction? Local { get; } = identity as DbTransaction ?? (identity as IDbContextTransaction)?.GetDbTransaction();

    public HashSet<HeldLock> Locks { get; } = [];

    /// <summary>Gets the locks of all requests that have started inside the transaction. These requests can run in parallel.</summary>
    public ConcurrentQueue<HeldLock> InnerLocks { get; } = new();

    /// <summary>The reason why the transaction can commit nothing.</summary>
    public LockLostException? Rejection { get; set; }

    /// <summary>Gets whether this is the library-managed transaction around a single command, which isn't registered with EF Core.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Gets or sets whether the transaction has sent a command at an isolation level that creates a snapshot for all later reads.</summary>
    public bool HasSnapshot { get; set; }

    /// <summary>Whether it's the hidden transaction of a save that has failed, so that its commit has stored nothing.</summary>
    public bool HasFailedSave { get; set; }

    /// <summary>Gets or sets whether the transaction is known to be able to use the fence table.</summary>
    public bool IsUsable { get; set; }

    /// <summary>Gets or sets the ID of the transaction's database session, or null if the database hasn't reported it.</summary>
    public object? Session { get; set; }

    /// <summary>
    /// Gets or sets the effect of the commit. It's <see cref="SqlEffect.Write"/> after EF Core has written, and <see cref="SqlEffect.RawWrite"/> if other
    /// code might have written.
    /// </summary>
    public SqlEffect Effect { get; set => field = field == SqlEffect.Write ? field : value; } = SqlEffect.Read;

    /// <summary>Gets or sets whether the transaction is known to have committed. It remains false if the application commits through the driver.</summary>
    public bool HasCommitted { get; set; }

    /// <summary>Gets or sets an object that removes the idle limit from the connection when it's disposed.</summary>
    public IAsyncDisposable? IdleLimit { get; set; }

    public bool IsOpen =>
        Local is null ? ScopeTransaction.GetStatus((Transaction)identity) == TransactionStatus.Active : !_hasEnded && LocalTransaction.Find(Local) is not null;

    /// <summary>Read this only while the transaction is open. Otherwise, SqlClient throws on the next rollback.</summary>
    public IsolationLevel IsolationLevel => Local?.IsolationLevel ?? ((Transaction)identity).IsolationLevel switch
    {
        System.Transactions.IsolationLevel.RepeatableRead => IsolationLevel.RepeatableRead,
        System.Transactions.IsolationLevel.Serializable => IsolationLevel.Serializable,
        System.Transactions.IsolationLevel.Snapshot => IsolationLevel.Snapshot,
        _ => IsolationLevel.ReadCommitted,
    };

    /// <inheritdoc cref="IsolationLevel"/>
    public bool HasRepeatableReads => IsolationLevel >= IsolationLevel.RepeatableRead;

    public static GuardedTransaction Create(object identity)
    {
        var transaction = new GuardedTransaction(identity);
        if (identity is Transaction scope)
        {
            scope.TransactionCompleted += (_, ended) =>
                transaction.HasCommitted = ScopeTransaction.GetStatus(ended.Transaction!) == TransactionStatus.Committed;
        }

        return transaction;
    }

    /// <summary>Makes the commit depend on the locks.</summary>
    public void DependOn(IEnumerable<HeldLock> locks)
    {
        foreach (var held in locks)
        {
            if (Locks.Add(held))
                held.AddTransaction(this);
        }
    }

    /// <summary>Whether both objects represent one database transaction, which multiple contexts can share.</summary>
    public bool IsSameAs(GuardedTransaction other) => Local is null ? identity.Equals(other.Identity) : Local == other.Local;

    /// <summary>Adds the locks of inner requests whose tokens any context has recorded, and returns whether the commit depends on any lock.</summary>
    public bool CollectLocks()
    {
        DependOn(InnerLocks.Where(held => held.WasRecorded));
        return Locks.Count > 0;
    }

    public bool Holds(HeldLock held)
    {
        lock (_held)
            return _held.Contains(held);
    }

    /// <summary>
    /// Returns whether the transaction has locked the row for this lease and for a newer lease of the same lock. No other holder can have committed between
    /// the two.
    /// </summary>
    public bool HasReplaced(HeldLock held)
    {
        lock (_held)
            return _held.Contains(held) && _held.Any(later => later.Claim.Name == held.Claim.Name && later.Claim.Token > held.Claim.Token);
    }

    /// <summary>Creates the record through which other transactions of the same lease detect that this one has locked the row.</summary>
    public RowHolder CreateRowHolder(HeldLock held, DbConnection connection, bool isExclusive) =>
        new(connection, () => IsOpen && Holds(held), isExclusive, IsAutomatic: true, Session);

    public void MarkHeld(HeldLock held)
    {
        lock (_held)
            _held.Add(held);
    }

    /// <summary>Call this when the database might have released the row locks. Returns the locks whose rows were locked.</summary>
    public List<HeldLock> ForgetHeld()
    {
        lock (_held)
        {
            List<HeldLock> forgotten = [.. _held];
            _held.Clear();
            return forgotten;
        }
    }

    public async Task RemoveIdleLimitAsync()
    {
        if (IdleLimit is not null)
            await IdleLimit.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Call this when the context has left the transaction. A <c>TransactionScope</c> can remain active, around a nested scope or after the context is
    /// disposed.
    /// </summary>
    public void End() => _hasEnded = true;

    /// <summary>Returns null if the driver knows that the transaction has completed.</summary>
    public FencedTransaction? FindSession(DbConnection connection) =>
        Local is null ? ScopeTransaction.Joined(connection, (Transaction)identity) : LocalTransaction.Find(Local);
}
