using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Guards;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Stands behind the transaction methods of <c>DbContext.Database</c>. Inside a fenced handler, a new transaction is a savepoint. EF's own
/// code uses the connection directly, so only calls of the application arrive here.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The application disposes its transaction, or else the connection does.")]
internal sealed class FencingTransactionManager(IRelationalConnection connection) : IRelationalTransactionManager, ITransactionEnlistmentManager
{
    private readonly List<SavepointTransaction> _savepoints = [];
    private OuterTransaction? _outer;

    public IDbContextTransaction? CurrentTransaction => _savepoints is [.., var innermost] ? innermost : Outer;

    public Transaction? CurrentAmbientTransaction => Enlistment.CurrentAmbientTransaction;

    public Transaction? EnlistedTransaction => Enlistment.EnlistedTransaction;

    public OuterTransaction? Outer => Wrap(connection.CurrentTransaction);

    public bool HasOpenSavepoint => _savepoints.Count > 0;

    private ITransactionEnlistmentManager Enlistment => (ITransactionEnlistmentManager)connection;

    /// <summary>Returns null for a context without <c>UseFencing</c>.</summary>
    public static FencingTransactionManager? Of(DbContext context) => context.GetService<IDbContextTransactionManager>() as FencingTransactionManager;

    public IDbContextTransaction BeginTransaction() => BeginTransaction(IsolationLevel.Unspecified);

    public Task<IDbContextTransaction> BeginTransactionAsync(CancellationToken cancellationToken = default) => BeginTransactionAsync(IsolationLevel.Unspecified, cancellationToken);

    public IDbContextTransaction BeginTransaction(IsolationLevel isolationLevel)
    {
        if (Nested(isolationLevel) is not { } nested)
            return Wrap(connection.BeginTransaction(isolationLevel))!;

        nested.Begin();
        return nested;
    }

    public async Task<IDbContextTransaction> BeginTransactionAsync(IsolationLevel isolationLevel, CancellationToken cancellationToken = default)
    {
        if (Nested(isolationLevel) is not { } nested)
            return Wrap(await connection.BeginTransactionAsync(isolationLevel, cancellationToken).ConfigureAwait(false))!;

        await nested.BeginAsync(cancellationToken).ConfigureAwait(false);
        return nested;
    }

    public void CommitTransaction() => ToEnd().Commit();

    public Task CommitTransactionAsync(CancellationToken cancellationToken = default) => ToEnd().CommitAsync(cancellationToken);

    public void RollbackTransaction() => ToEnd().Rollback();

    public Task RollbackTransactionAsync(CancellationToken cancellationToken = default) => ToEnd().RollbackAsync(cancellationToken);

    public IDbContextTransaction? UseTransaction(DbTransaction? transaction) => Wrap(connection.UseTransaction(transaction));

    public IDbContextTransaction? UseTransaction(DbTransaction? transaction, Guid transactionId) => Wrap(connection.UseTransaction(transaction, transactionId));

    public async Task<IDbContextTransaction?> UseTransactionAsync(DbTransaction? transaction, CancellationToken cancellationToken = default) =>
        Wrap(await connection.UseTransactionAsync(transaction, cancellationToken).ConfigureAwait(false));

    public async Task<IDbContextTransaction?> UseTransactionAsync(DbTransaction? transaction, Guid transactionId, CancellationToken cancellationToken = default) =>
        Wrap(await connection.UseTransactionAsync(transaction, transactionId, cancellationToken).ConfigureAwait(false));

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

    private void Reset()
    {
        TransactionWatch.Find(connection.Context)?.End();
        DropSavepoints();
        _outer = null;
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
        return _outer?.Inner == transaction ? _outer : _outer = new OuterTransaction(transaction, connection);
    }
}
