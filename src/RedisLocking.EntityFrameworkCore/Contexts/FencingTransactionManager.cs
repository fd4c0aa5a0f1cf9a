using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.OwnTransactions;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Stands behind the transaction methods of <c>DbContext.Database</c>. Inside a fenced handler, a new transaction is a savepoint. EF's own
/// code uses the connection directly, so only calls of the application arrive here.
/// </summary>
internal sealed class FencingTransactionManager(IRelationalConnection connection, IDbContextOptions options)
    : IRelationalTransactionManager, ITransactionEnlistmentManager, IDisposable
{
    private static readonly ConditionalWeakTable<DbContext, FencingTransactionManager> WithTransactions = [];

    private readonly List<SavepointTransaction> _savepoints = [];
    private OuterTransaction? _outer;

    public IDbContextTransaction? CurrentTransaction => _savepoints is [.., var innermost] ? innermost : Outer;

    public Transaction? CurrentAmbientTransaction => Enlistment.CurrentAmbientTransaction;

    public Transaction? EnlistedTransaction => Enlistment.EnlistedTransaction;

    public OuterTransaction? Outer => Wrap(connection.CurrentTransaction);

    public DbContext Context => connection.Context;

    public bool HasOpenSavepoint => _savepoints.Count > 0;

    /// <summary>Null unless the application's own transactions are guarded.</summary>
    public ContextFence? Fence { get; } =
        options.FindExtension<FencingOptionsExtension>() is { GuardsOwnTransactions: true } extension ? new(connection, extension.IdleLimit) : null;

    /// <summary>Whether the latest command is a LINQ query that contains raw SQL.</summary>
    public bool HasRawSql { get; set; }

    /// <inheritdoc cref="OuterTransaction.IsHandedOut"/>
    public bool IsHandedOut => _outer is { IsHandedOut: true } && _outer.Inner == connection.CurrentTransaction;

    private RequestUses Uses => field ??= new RequestUses(OnRequestEnd);

    private ITransactionEnlistmentManager Enlistment => (ITransactionEnlistmentManager)connection;

    /// <summary>Returns null for a context without <c>UseFencing</c>.</summary>
    public static FencingTransactionManager? Of(DbContext context) => context.GetService<IDbContextTransactionManager>() as FencingTransactionManager;

    /// <summary>Unlike <see cref="Of"/>, it does not make a new context read its configuration.</summary>
    public static FencingTransactionManager? WithOpenTransaction(DbContext context) =>
        WithTransactions.TryGetValue(context, out var manager) && manager._outer is { IsOpen: true } ? manager : null;

    /// <summary>Notes that the locked requests of the flow use the context.</summary>
    public void NoteUse()
    {
        if (RunningRequest.Innermost is not null)
            Uses.NoteFlow();
        Fence?.NoteUse();
    }

    /// <summary>Call it when a request starts inside the open transaction. Other requests may run in parallel, unless they use the connection.</summary>
    public void NoteStart(RunningRequest request)
    {
        if (_outer is not { } outer || FencedFlow.Covers(Context))
            return;

        Fence?.NoteStart(request);
        if (outer.Owner is { } owner)
            request.KeepIn(owner.Kept);
        if (outer.IsHandedOut)
            BeforeHandOutAsync().GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="ContextFence.BeforeHandOutAsync"/>
    public Task BeforeHandOutAsync()
    {
        NoteUse();
        return Fence?.BeforeHandOutAsync() ?? Task.CompletedTask;
    }

    public IDbContextTransaction BeginTransaction() => BeginTransaction(IsolationLevel.Unspecified);

    public Task<IDbContextTransaction> BeginTransactionAsync(CancellationToken cancellationToken = default) => BeginTransactionAsync(IsolationLevel.Unspecified, cancellationToken);

    public IDbContextTransaction BeginTransaction(IsolationLevel isolationLevel)
    {
        if (Nested(isolationLevel) is not { } nested)
            return Begun(Fence.ClaimBefore(() => connection.BeginTransaction(isolationLevel)));

        nested.Begin();
        return nested;
    }

    public async Task<IDbContextTransaction> BeginTransactionAsync(IsolationLevel isolationLevel, CancellationToken cancellationToken = default)
    {
        if (Nested(isolationLevel) is not { } nested)
        {
            return Begun(await Fence.ClaimBeforeAsync(() => connection.BeginTransactionAsync(isolationLevel, cancellationToken), cancellationToken)
                .ConfigureAwait(false));
        }

        await nested.BeginAsync(cancellationToken).ConfigureAwait(false);
        return nested;
    }

    public void CommitTransaction() => ToEnd().Commit();

    public Task CommitTransactionAsync(CancellationToken cancellationToken = default) => ToEnd().CommitAsync(cancellationToken);

    public void RollbackTransaction() => ToEnd().Rollback();

    public Task RollbackTransactionAsync(CancellationToken cancellationToken = default) => ToEnd().RollbackAsync(cancellationToken);

    public IDbContextTransaction? UseTransaction(DbTransaction? transaction) =>
        JoinedAsync(connection.UseTransaction(transaction), CancellationToken.None).GetAwaiter().GetResult();

    public IDbContextTransaction? UseTransaction(DbTransaction? transaction, Guid transactionId) =>
        JoinedAsync(connection.UseTransaction(transaction, transactionId), CancellationToken.None).GetAwaiter().GetResult();

    public async Task<IDbContextTransaction?> UseTransactionAsync(DbTransaction? transaction, CancellationToken cancellationToken = default) =>
        await JoinedAsync(await connection.UseTransactionAsync(transaction, cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);

    public async Task<IDbContextTransaction?> UseTransactionAsync(DbTransaction? transaction, Guid transactionId, CancellationToken cancellationToken = default) =>
        await JoinedAsync(await connection.UseTransactionAsync(transaction, transactionId, cancellationToken).ConfigureAwait(false), cancellationToken)
            .ConfigureAwait(false);

    public void EnlistTransaction(Transaction? transaction) => Enlistment.EnlistTransaction(transaction);

    public void DropSavepoints() => _savepoints.Clear();

    public void ResetState()
    {
        _outer?.Dispose();
        Reset();
        connection.ResetState();
    }

    public async Task ResetStateAsync(CancellationToken cancellationToken = default)
    {
        if (_outer is not null)
            await _outer.DisposeAsync().ConfigureAwait(false);
        Reset();
        await connection.ResetStateAsync(cancellationToken).ConfigureAwait(false);
    }

    // The connection rolls back a transaction that the application has not disposed.
    public void Dispose()
    {
        _ = _outer?.Kept.ReleaseAsync();
        Uses.Clear();
        Fence?.Reset();
    }

    private void Reset()
    {
        TransactionWatch.Find(connection.Context)?.End();
        DropSavepoints();
        Dispose();
        _outer = null;
    }

    private OuterTransaction Begun(IDbContextTransaction transaction)
    {
        var outer = Wrap(transaction)!;
        outer.NoteBegun();

        // A handler may only add entities, and leave the save to the code around it.
        connection.Context.ChangeTracker.Tracked -= OnTracked;
        connection.Context.ChangeTracker.Tracked += OnTracked;
        NoteUse();
        return outer;
    }

    private async Task<OuterTransaction?> JoinedAsync(IDbContextTransaction? transaction, CancellationToken cancellationToken)
    {
        if (Wrap(transaction) is not { } outer)
            return null;

        outer.IsHandedOut = true;
        await BeforeHandOutAsync().ConfigureAwait(false);
        if (FencedFlow.SharedBy(connection.Context, transaction!.GetDbTransaction()) is { } fenced)
            await fenced.Joined.JoinAsync(connection.Context, cancellationToken).ConfigureAwait(false);
        return outer;
    }

    private void OnTracked(object? sender, EntityTrackedEventArgs tracked)
    {
        if (!tracked.FromQuery && connection.CurrentTransaction is not null)
            NoteUse();
    }

    private void OnRequestEnd(RunningRequest request)
    {
        Fence?.NoteEnd(request);
        if (Outer is not { IsOpen: true } outer)
        {
            _ = _outer?.Kept.ReleaseAsync(); // The application may have committed through the driver.
            return;
        }

        if (Fence is not null && outer.Owner is { } owner)
            request.KeepIn(owner.Kept);
        else if (Fence is null && TransactionWatch.Find(Context)?.Passed.Includes(request.Lease!) != true)
            request.ReportOpen($"a transaction of {Context.GetType().Name}");
    }

    private SavepointTransaction? Nested(IsolationLevel level)
    {
        var watch = TransactionWatch.Find(connection.Context);
        watch?.ThrowIfFailed();
        if (watch is not { HasHandler: true, Local: { } local })
            return null;
        if (level > local.IsolationLevel)
        {
            throw new InvalidOperationException(
                $"A transaction inside a fenced handler is part of the fenced transaction, which is {local.IsolationLevel}, so it cannot be {level}. Begin it without an isolation level, or before the lock.");
        }

        return new SavepointTransaction(connection.CurrentTransaction!, watch, _savepoints);
    }

    private IDbContextTransaction ToEnd() =>
        CurrentTransaction ?? throw new InvalidOperationException(RelationalStrings.NoActiveTransaction);

    private OuterTransaction? Wrap(IDbContextTransaction? transaction)
    {
        if (transaction is null)
            return null;
        if (_outer?.Inner == transaction)
            return _outer;

        _ = _outer?.Kept.ReleaseAsync();
        if (Fence is not null)
            WithTransactions.TryAdd(Context, this);
        return _outer = new OuterTransaction(transaction, connection, this);
    }
}
