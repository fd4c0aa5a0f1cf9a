using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.EntityFrameworkCore.Tracking;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Keeps a context from working outside of its guarded transaction. If that has failed, EF would drop it, open a new connection, and commit
/// each statement. So the first failure is thrown again at every use, until the owner of the transaction has ended it.
/// </summary>
internal sealed class TransactionWatch
{
    private static readonly ConditionalWeakTable<DbContext, TransactionWatch> Watches = [];

    private readonly IRelationalConnection _relational;
    private readonly IDbContextTransaction? _local;
    private readonly DbContextId _rental;
    private readonly ChangeTracker _tracker;
    private ExceptionDispatchInfo? _failure;
    private bool _hasLostConnection;
    private bool _hasSeenError;

    private TransactionWatch(DbContext context)
    {
        Context = context;
        Tables = LockingTables.Of(context);
        _relational = context.GetService<IRelationalConnection>();
        _local = _relational.CurrentTransaction;
        _rental = context.ContextId;
        _tracker = context.ChangeTracker;
        Connection = _relational.DbConnection;
        Local = _local?.GetDbTransaction();
        Scope = _local is null ? Transaction.Current : null;
    }

    public DbContext Context { get; }

    public LockingTables Tables { get; }

    public DbConnection Connection { get; }

    /// <summary>The transaction, unless it is that of a <see cref="Scope"/>.</summary>
    public DbTransaction? Local { get; }

    public Transaction? Scope { get; }

    /// <summary>The option of <c>AddFencing</c>, which a context with options of its own does not know.</summary>
    public TimeSpan? IdleLimit { get; set; }

    public PassedLeases Passed { get; } = new();

    /// <summary>Whether a fenced handler runs. It does not own the transaction, so it cannot end the watch.</summary>
    public bool HasHandler { get; set; }

    /// <summary>Whether a save has failed or a savepoint was rolled back, so that the change tracker may show what the database lacks.</summary>
    public bool HasUndoneWrites { get; set; }

    public Exception? Failure => _failure?.SourceException;

    public bool HasFailed => _failure is not null;

    public bool IsDisconnected => _hasLostConnection || (Local is not null && Connection.State != ConnectionState.Open);

    /// <summary>The entities whose changes the application has given up, because a save failed or it rolled back.</summary>
    public HashSet<object> Abandoned { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The entities that the application has attached since the last guard. Their shadow properties were never loaded.</summary>
    public HashSet<object> Attached { get; } = new(ReferenceEqualityComparer.Instance);

    public TransactionSaves Saves { get; } = new();

    public HandlerWrites Writes => field ??= new HandlerWrites(this);

    public JoinedContexts Joined => field ??= new JoinedContexts(this);

    private string Name => Context.GetType().Name;

    private bool IsCurrent => _local is null ? IsInScope() : _relational.CurrentTransaction == _local;

    // EF drops a transaction whose connection is lost in the same way as its owner would. Only End tells that it was the owner.
    private bool IsOver => !HasHandler && (_hasLostConnection ? !IsSameRental() : !IsCurrent);

    public static TransactionWatch? Find(DbContext? context)
    {
        if (context is null || !Watches.TryGetValue(context, out var watch))
            return null;
        if (!watch.IsOver)
            return watch;

        watch.End();
        return null;
    }

    /// <summary>Returns the watch of the context's transaction or scope, and starts one if there is none.</summary>
    public static TransactionWatch Start(DbContext context)
    {
        if (Find(context) is { } running)
            return running;

        var watch = new TransactionWatch(context);
        Watches.Add(context, watch);
        context.SavingChanges += watch.OnSaving;
        context.SavedChanges += watch.OnSaved;
        context.SaveChangesFailed += watch.OnSaveFailed;
        watch._tracker.Tracked += watch.OnTracked;
        watch.Connection.StateChange += watch.OnStateChange;
        return watch;
    }

    public bool IsOf(IDbContextTransaction transaction) => transaction == _local;

    public void End()
    {
        Watches.Remove(Context);
        TrackingHistory.Find(Context)?.Lost.NoteEndOfTransaction();
        Context.SavingChanges -= OnSaving;
        Context.SavedChanges -= OnSaved;
        Context.SaveChangesFailed -= OnSaveFailed;
        _tracker.Tracked -= OnTracked;
        Connection.StateChange -= OnStateChange;
    }

    public void Fail(Exception failure) => _failure ??= ExceptionDispatchInfo.Capture(failure);

    /// <summary>Replaces the lost connection as the reason, if the fence has closed it after a refusal.</summary>
    public void Refuse(Exception refusal) => _failure = ExceptionDispatchInfo.Capture(refusal);

    public void NoteError() => _hasSeenError = true;

    public void AbandonChanges()
    {
        HasUndoneWrites = true;
        Abandoned.UnionWith(TrackedEntities.Unsaved(Context).Select(entry => entry.Entity));
    }

    public void ThrowIfFailed()
    {
        if (_failure is null && IsDisconnected)
            LoseConnection();
        if (_failure is null && !(IsCurrent && IsOpenForDriver() && Transaction.Current == Scope))
            Fail(new InvalidOperationException($"The guarded transaction of {Name} was ended or left before its work was done. Let its owner commit it, and begin no TransactionScope inside it."));
        _failure?.Throw();

        // EF's hooks are synchronous. This blocks only once after an error.
        if (_hasSeenError)
            ProbeAsync().GetAwaiter().GetResult();
    }

    public InvalidOperationException RolledBack(DbException? cause) => new(
        $"The guarded transaction of {Name} has ended early, and nothing more is written in it. Either the database has rolled back after an error "
        + "that the application caught, or SQL of the handler has committed, as a procedure or TRUNCATE can.",
        cause);

    /// <summary>Asks the database whether the transaction still exists. After a deadlock, MySQL and SQL Server would commit each statement.</summary>
    [SuppressMessage("Security", "CA2100", Justification = "The probe is a constant.")]
    public async Task ProbeAsync()
    {
        _hasSeenError = false;
        if (Tables.Provider.Probe is not { } probe || Connection.State != ConnectionState.Open)
            return;

        var command = Connection.CreateCommand();
        await using (command.ConfigureAwait(false))
        {
            (command.Transaction, command.CommandText) = (Local, probe);
            try
            {
                await command.ExecuteNonQueryAsync(CancellationToken.None).ConfigureAwait(false);
            }
            catch (DbException failure)
            {
                Fail(RolledBack(failure));
                _failure!.Throw();
            }
        }
    }

    private bool IsOpenForDriver() => Local is null || LocalTransaction.Find(Local) is not null;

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

    private bool IsSameRental()
    {
        try
        {
            return Context.Database is not null && Context.ContextId == _rental;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    private void LoseConnection()
    {
        _hasLostConnection = true;
        Fail(new ConnectionLostException(Name));
    }

    private void OnSaving(object? sender, SavingChangesEventArgs args)
    {
        Find(Context)?.ThrowIfFailed();
        var unsaved = TrackedEntities.Unsaved(Context);
        if (unsaved.Count > 0)
            Find(Context)?.Writes.BeforeSave();
        Abandoned.Clear();
        Saves.NoteSaving(unsaved);
    }

    private void OnSaved(object? sender, SavedChangesEventArgs args)
    {
        Saves.NoteSaved();
        Writes.NoteSaved(args.EntitiesSavedCount);
    }

    private void OnSaveFailed(object? sender, SaveChangesFailedEventArgs args)
    {
        Saves.NoteSaveFailed();
        Writes.NoteSaveStopped();
        NoteError();
        AbandonChanges();
    }

    private void OnTracked(object? sender, EntityTrackedEventArgs args)
    {
        if (!args.FromQuery && args.Entry.State != EntityState.Added)
            Attached.Add(args.Entry.Entity);
    }

    // This also stops Dapper, and a context without interceptors. It must not throw, because some drivers would stay open.
    private void OnStateChange(object? sender, StateChangeEventArgs change)
    {
        if (IsOver)
            End();
        else if (Local is not null && change.CurrentState is ConnectionState.Closed or ConnectionState.Broken)
            LoseConnection();
        else if (change.CurrentState == ConnectionState.Open && HasFailed)
            Connection.Close();
    }
}
