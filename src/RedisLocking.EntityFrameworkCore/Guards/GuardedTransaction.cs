using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Reloading;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>Monitors a guarded transaction, and prevents its context from sending commands outside of it.</summary>
/// <remarks>
/// After a failure, EF Core would discard the transaction, open a new connection, and autocommit each statement. The first failure is therefore rethrown on
/// every use until the owner of the transaction ends it.
/// </remarks>
internal sealed class GuardedTransaction
{
    private readonly IRelationalConnection _contextConnection;
    private readonly IDbContextTransaction? _contextTransaction;
    private readonly string? _connectionString;
    private ExceptionDispatchInfo? _failure;
    private bool _hasLostConnection;
    private bool _hasSeenError;
    private bool _hasEnded;

    /// <summary>Initializes an instance for the context's current transaction or <c>TransactionScope</c>.</summary>
    public GuardedTransaction(IRelationalConnection contextConnection, TrackingHistory history)
    {
        _contextConnection = contextConnection;
        _contextTransaction = contextConnection.CurrentTransaction;
        _connectionString = contextConnection.ConnectionString;
        Context = history.Context;
        History = history;
        Tables = LockingTables.Get(history.Context);
        Connection = contextConnection.DbConnection;
        Saves = new TransactionSaves(Context);
        Writes = new HandlerWrites(this);
        DriverTransaction = _contextTransaction?.GetDbTransaction();
        Scope = _contextTransaction is null ? Transaction.Current : null;
        history.OnRejection = SetFailure;
        Context.SavingChanges += OnSaving;
        Context.SavedChanges += OnSaved;
        Context.SaveChangesFailed += OnSaveFailed;
        Connection.StateChange += OnStateChange;
    }

    public DbContext Context { get; }

    public TrackingHistory History { get; }

    public LockingTables Tables { get; }

    public DbConnection Connection { get; }

    /// <summary>Gets the underlying transaction, or null if the transaction is a <see cref="Scope"/>.</summary>
    public DbTransaction? DriverTransaction { get; }

    /// <summary>Gets the transaction of the <c>TransactionScope</c>, or null if the transaction is <see cref="DriverTransaction"/>.</summary>
    public Transaction? Scope { get; }

    /// <summary>Gets the lease of the first guard that has succeeded in the transaction, or null if there is none.</summary>
    public ILockLease? FirstLease { get; private set; }

    /// <summary>Gets whether a <c>[Fenced]</c> handler is running. The handler doesn't own the transaction, so it can't end it.</summary>
    public bool HasHandler { get; private set; }

    public Exception? Failure => _failure?.SourceException;

    public bool HasFailed => _failure is not null;

    public bool IsDisconnected => _hasLostConnection || (DriverTransaction is not null && Connection.State != ConnectionState.Open);

    public TransactionSaves Saves { get; }

    public HandlerWrites Writes { get; }

    /// <summary>Gets the transactions that the <c>[Fenced]</c> handler has started and not yet completed, with the innermost one last.</summary>
    public List<SavepointTransaction> Savepoints { get; } = [];

    public JoinedContexts Joined => field ??= new JoinedContexts(this);

    private string ContextName => Context.GetType().Name;

    private bool IsCurrent => _contextTransaction is null ? IsInScope() : _contextConnection.CurrentTransaction == _contextTransaction;

    // EF Core clears its current transaction both when the connection is lost and when the owner completes the transaction. After a lost connection,
    // this object therefore remains active until the owner calls End, or until the context is disposed or returned to its pool.
    private bool IsTransactionCompleted => !HasHandler && (_hasLostConnection ? IsDisposedOrReturnedToPool() : !IsCurrent);

    public void OnGuarded(ILockLease lease) => FirstLease ??= lease;

    /// <summary>Reports that the transaction was rolled back to a savepoint that precedes its first guard.</summary>
    public void OnGuardsRolledBack() => FirstLease = null;

    public void OnHandlerStarting()
    {
        HasHandler = true;
        Saves.OnHandlerStarting();
    }

    public void OnHandlerEnded() => HasHandler = false;

    /// <summary>Stops monitoring the transaction if it has completed, and returns whether the monitoring has stopped.</summary>
    public bool EndIfTransactionCompleted()
    {
        if (!_hasEnded && IsTransactionCompleted)
            End();
        return _hasEnded;
    }

    public bool Represents(IDbContextTransaction transaction) => transaction == _contextTransaction;

    /// <summary>Determines whether another context is assumed to use the same database, because it has the same type or connection string.</summary>
    public bool IsInDatabaseOf(DbContext other) =>
        Context.GetType() == other.GetType() || (_connectionString is not null && _connectionString == other.Database.GetConnectionString());

    public void End()
    {
        _hasEnded = true;
        Savepoints.Clear();
        History.Lost.OnTransactionEnded();
        Context.SavingChanges -= OnSaving;
        Context.SavedChanges -= OnSaved;
        Context.SaveChangesFailed -= OnSaveFailed;
        Connection.StateChange -= OnStateChange;
    }

    /// <summary>Sets the failure that every later use throws, unless the transaction has already failed.</summary>
    public void SetFailure(Exception failure) => _failure ??= ExceptionDispatchInfo.Capture(failure);

    /// <summary>
    /// Sets the failure, replacing any previous one. The fence can close the connection when it rejects a token, and the rejection must then be reported
    /// instead of the lost connection.
    /// </summary>
    public void ReplaceFailure(Exception rejection) => _failure = ExceptionDispatchInfo.Capture(rejection);

    /// <summary>Makes the next use check that the transaction still exists, because the database might have rolled it back after the error.</summary>
    public void OnError() => _hasSeenError = true;

    /// <summary>Throws the transaction's failure. It first checks whether the connection is lost, or the transaction has completed prematurely.</summary>
    public void ThrowIfFailed()
    {
        if (_failure is null && IsDisconnected)
            OnConnectionLost();
        if (_failure is null && !IsStillInUse())
        {
            SetFailure(new InvalidOperationException(
                $"The guarded transaction of {ContextName} is no longer the current transaction, although its work has not completed. "
                + "Only the code that began the transaction may commit it or roll it back. Do not create a TransactionScope inside it."));
        }

        _failure?.Throw();

        // This call blocks, because the calling interceptor methods are synchronous. It runs only once after each error.
        if (_hasSeenError)
            ThrowIfEndedInDatabaseAsync().GetAwaiter().GetResult();
    }

    public InvalidOperationException CreateEndedEarlyException(DbException? cause) => new(
        $"The guarded transaction of {ContextName} completed prematurely and accepts no more writes. Either the database rolled it back after an error "
        + "that the application caught, or the handler's SQL committed it, for example in a stored procedure or with TRUNCATE.",
        cause);

    /// <summary>
    /// Sends the provider's probe statement, and throws if the transaction no longer exists in the database. After a deadlock, MySQL and SQL Server would
    /// otherwise autocommit each later statement.
    /// </summary>
    [SuppressMessage("Security", "CA2100", Justification = "The probe is a constant.")]
    public async Task ThrowIfEndedInDatabaseAsync()
    {
        _hasSeenError = false;
        if (Tables.Provider.TransactionProbe is not { } probe || Connection.State != ConnectionState.Open)
            return;

        var command = Connection.CreateCommand();
        await using (command.ConfigureAwait(false))
        {
            command.Transaction = DriverTransaction;
            command.CommandText = probe;
            try
            {
                await command.ExecuteNonQueryAsync(CancellationToken.None).ConfigureAwait(false);
            }
            catch (DbException failure)
            {
                SetFailure(CreateEndedEarlyException(failure));
                _failure!.Throw();
            }
        }
    }

    private bool IsStillInUse() => IsCurrent && IsOpenForDriver() && Transaction.Current == Scope;

    private bool IsOpenForDriver() => DriverTransaction is null || LocalTransaction.Find(DriverTransaction) is not null;

    private bool IsInScope()
    {
        try
        {
            return Transaction.Current == Scope;
        }
        catch (InvalidOperationException)
        {
            return false; // The scope is complete.
        }
    }

    private bool IsDisposedOrReturnedToPool()
    {
        try
        {
            _ = Context.Database; // Throws if the context is disposed.
            return !History.IsCurrent;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }

    private void OnConnectionLost()
    {
        _hasLostConnection = true;
        SetFailure(new ConnectionLostException(ContextName));
    }

    private void OnSaving(object? sender, SavingChangesEventArgs args)
    {
        if (EndIfTransactionCompleted())
            return;

        ThrowIfFailed();
        var unsaved = TrackedEntities.GetUnsaved(Context);
        if (unsaved.Count > 0)
            Writes.BeforeSave();
        Saves.OnSaving(unsaved);
    }

    private void OnSaved(object? sender, SavedChangesEventArgs args)
    {
        Saves.OnSaved();
        Writes.OnSaved(args.EntitiesSavedCount);
    }

    private void OnSaveFailed(object? sender, SaveChangesFailedEventArgs args)
    {
        Writes.OnSaveInterrupted();
        OnError();
        Saves.OnSaveFailed();
    }

    // This event handler must not throw, because some drivers would leave the connection open.
    private void OnStateChange(object? sender, StateChangeEventArgs change)
    {
        var isClosed = change.CurrentState is ConnectionState.Closed or ConnectionState.Broken;
        if (IsTransactionCompleted)
        {
            End();
        }
        else if (DriverTransaction is not null && isClosed)
        {
            OnConnectionLost();
        }
        else if (change.CurrentState == ConnectionState.Open && HasFailed)
        {
            // Disable a connection that is reopened after a failure. That also stops Dapper.
            ConnectionBlock.BlockOrClose(Connection);
        }
    }
}
