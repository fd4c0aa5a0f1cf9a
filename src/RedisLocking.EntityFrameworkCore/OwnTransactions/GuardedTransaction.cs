using System.Collections.Concurrent;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.Sql;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>What the fence knows of one transaction of a context: the locks that its commit depends on, and the rows that it holds.</summary>
/// <param name="identity">EF's transaction, that of a scope, or the driver's. Npgsql uses one object for all transactions of a connection.</param>
internal sealed class GuardedTransaction(object identity)
{
    private readonly HashSet<HeldLock> _held = [];
    private volatile bool _hasEnded;

    public object Identity => identity;

    /// <summary>Null in a scope.</summary>
    public DbTransaction? Local { get; } = identity as DbTransaction ?? (identity as IDbContextTransaction)?.GetDbTransaction();

    public HashSet<HeldLock> Locks { get; } = [];

    /// <summary>The locks of all requests that have started inside it. They may run in parallel.</summary>
    public ConcurrentQueue<HeldLock> Inside { get; } = new();

    /// <summary>The reason why the transaction can commit nothing.</summary>
    public LockLostException? Rejection { get; set; }

    /// <summary>Whether it is the transaction of a single command, which EF does not know.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Whether it has sent a command at an isolation level where that fixes what all later reads see.</summary>
    public bool HasSnapshot { get; set; }

    /// <summary>Whether it's the hidden transaction of a save that has failed, so that its commit has stored nothing.</summary>
    public bool HasFailedSave { get; set; }

    /// <summary>Whether the database has said that the transaction can use the fence table.</summary>
    public bool IsUsable { get; set; }

    /// <summary>The server's id for its session, if the database has said it.</summary>
    public object? Session { get; set; }

    /// <summary>What its commit does: <see cref="SqlEffect.Write"/> once EF has written, and <see cref="SqlEffect.RawWrite"/> if others may have.</summary>
    public SqlEffect Effect { get; set => field = field == SqlEffect.Write ? field : value; } = SqlEffect.Read;

    /// <summary>False also if the application has committed through the driver.</summary>
    public bool HasCommitted { get; set; }

    /// <summary>Takes the idle limit off the connection.</summary>
    public IAsyncDisposable? IdleLimit { get; set; }

    public bool IsOpen =>
        Local is null ? ScopeTransaction.StatusOf((Transaction)identity) == TransactionStatus.Active : !_hasEnded && LocalTransaction.Find(Local) is not null;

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

    public static GuardedTransaction Of(object identity)
    {
        var transaction = new GuardedTransaction(identity);
        if (identity is Transaction scope)
            scope.TransactionCompleted += (_, ended) => transaction.HasCommitted = ScopeTransaction.StatusOf(ended.Transaction!) == TransactionStatus.Committed;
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

    /// <summary>Adds the locks under which another context has read, and returns whether the commit depends on any lock.</summary>
    public bool CollectLocks()
    {
        DependOn(Inside.Where(held => held.WasRecorded));
        return Locks.Count > 0;
    }

    public bool Holds(HeldLock held)
    {
        lock (_held)
            return _held.Contains(held);
    }

    /// <summary>Whether it has also recorded the token of a later lease of the same lock. No other holder can have come between the two.</summary>
    public bool HasReplaced(HeldLock held)
    {
        lock (_held)
            return _held.Contains(held) && _held.Any(later => later.Claim.Name == held.Claim.Name && later.Claim.Token > held.Claim.Token);
    }

    /// <summary>What the other transactions of the lease see of this one.</summary>
    public RowHolder AsHolderOf(HeldLock held, DbConnection connection, bool isExclusive) =>
        new(connection, () => IsOpen && Holds(held), isExclusive, IsAutomatic: true, Session);

    public void NoteHeld(HeldLock held)
    {
        lock (_held)
            _held.Add(held);
    }

    /// <summary>Call it when the database may have given up the locks of the rows. Returns those that were held.</summary>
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

    /// <summary>Call it when the context has left it. A scope can go on, around a nested one or after the context is disposed.</summary>
    public void End() => _hasEnded = true;

    /// <summary>Returns null if the driver knows that the transaction has ended.</summary>
    public FencedTransaction? SessionOn(DbConnection connection) =>
        Local is null ? ScopeTransaction.Joined(connection, (Transaction)identity) : LocalTransaction.Find(Local);
}
