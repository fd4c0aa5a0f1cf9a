using System.Data;
using System.Data.Common;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Commits;

/// <summary>Counts the writes in a <see cref="DbTransaction"/>, and tracks its outcome.</summary>
/// <param name="transaction">The transaction.</param>
/// <param name="connection">The connection of the transaction.</param>
internal sealed class LocalScope(DbTransaction transaction, DbConnection? connection) : WriteScope
{
    // The write count at each savepoint. EF Core doesn't report the names, so a rollback restores the latest one, which never forgets a write that remains.
    private readonly Stack<int> _savepoints = [];

    private Stage _stage;
    private bool _wasCanceledBeforeCommit;

    private enum Stage
    {
        Open,

        /// <summary>EF Core has sent the commit, and has received no rejection.</summary>
        CommitSent,
        NotCommitted,
    }

    /// <summary>Gets or sets a function that returns whether the application has the <see cref="DbTransaction"/>, and can commit it without EF Core.</summary>
    public Func<bool>? IsExposed { get; set; }

    /// <summary>Gets a value indicating whether EF Core has reported the end of the transaction.</summary>
    public bool HasEnded { get; private set; }

    // If the application has ended the transaction through the driver, its outcome is unknown.
    protected override bool MayHaveCommitted => _stage is Stage.CommitSent || (_stage is Stage.Open && IsExposed?.Invoke() is true && !IsOpenForDriver);

    // Npgsql reuses the transaction object for the next transaction of the physical connection.
    private bool IsOpenForDriver => !HasEnded && LocalTransaction.FindOpenConnection(transaction) == connection;

    private bool IsConnected => connection is not null && connection.State.HasFlag(ConnectionState.Open);

    public void OnSavepointCreated() => _savepoints.Push(WriteCount);

    public void OnSavepointReleased() => _savepoints.TryPop(out _);

    public void OnRolledBackToSavepoint()
    {
        if (_savepoints.TryPeek(out var writeCount))
            WriteCount = writeCount;
    }

    /// <summary>Reports the failure of a statement other than the commit. If the connection was lost, the database rolls back the transaction.</summary>
    public void OnStatementFailed(Exception failure)
    {
        if (!IsConnected && DriverExceptions.Find(failure) is not null)
            OnRolledBack();
    }

    /// <summary>Reports that EF Core is about to send the commit.</summary>
    /// <param name="isCanceled">Whether the cancellation token of the commit is already canceled.</param>
    public void OnCommitSending(bool isCanceled)
    {
        _stage = Stage.CommitSent;
        _wasCanceledBeforeCommit = isCanceled;
    }

    /// <summary>Reports a failed commit. If it was rejected, the application can still attempt another one, such as after SQLite's "busy" error.</summary>
    public void OnCommitFailed(Exception failure)
    {
        var wasSent = _stage is Stage.CommitSent && !_wasCanceledBeforeCommit;
        if (wasSent && FailureRules.IsOutcomeUnknown(failure, IsConnected))
        {
            HasEnded = true;
            return;
        }

        // A driver throws InvalidOperationException if the application has already ended the transaction through that driver.
        _stage = failure is InvalidOperationException ? Stage.Open : Stage.NotCommitted;
    }

    public void OnCommitted()
    {
        _stage = Stage.CommitSent;
        HasEnded = true;
    }

    public void OnRolledBack()
    {
        _stage = Stage.NotCommitted;
        HasEnded = true;
    }

    /// <summary>Reports that another transaction has begun with the same <see cref="DbTransaction"/> object.</summary>
    public void OnReplaced() => HasEnded = true;
}
