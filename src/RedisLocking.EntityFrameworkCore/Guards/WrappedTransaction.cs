using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Provides the base class for the transactions that the application sees. It reports savepoints to the <see cref="GuardedTransaction"/>, which tracks the
/// saves that a rollback undoes. Derived classes implement commit and rollback.
/// </summary>
internal abstract class WrappedTransaction(IDbContextTransaction inner) : IDbContextTransaction, IInfrastructure<DbTransaction>
{
    public IDbContextTransaction Inner => inner;

    public Guid TransactionId => inner.TransactionId;

    public bool SupportsSavepoints => inner.SupportsSavepoints;

    public virtual DbTransaction Instance => inner.GetDbTransaction();

    protected abstract GuardedTransaction? Guarded { get; }

    public abstract void Commit();

    public abstract Task CommitAsync(CancellationToken cancellationToken = default);

    public abstract void Rollback();

    public abstract Task RollbackAsync(CancellationToken cancellationToken = default);

    public abstract void Dispose();

    public abstract ValueTask DisposeAsync();

    public void CreateSavepoint(string name)
    {
        inner.CreateSavepoint(name);
        Guarded?.Saves.OnSavepointCreated(name);
    }

    public async Task CreateSavepointAsync(string name, CancellationToken cancellationToken = default)
    {
        await inner.CreateSavepointAsync(name, cancellationToken).ConfigureAwait(false);
        Guarded?.Saves.OnSavepointCreated(name);
    }

    public void RollbackToSavepoint(string name)
    {
        inner.RollbackToSavepoint(name);
        AfterRollback(name);
    }

    public async Task RollbackToSavepointAsync(string name, CancellationToken cancellationToken = default)
    {
        await inner.RollbackToSavepointAsync(name, cancellationToken).ConfigureAwait(false);
        AfterRollback(name);
    }

    public void ReleaseSavepoint(string name) => inner.ReleaseSavepoint(name);

    public Task ReleaseSavepointAsync(string name, CancellationToken cancellationToken = default) => inner.ReleaseSavepointAsync(name, cancellationToken);

    private void AfterRollback(string savepoint)
    {
        if (Guarded is not { } guarded)
            return;

        guarded.Saves.AbandonChanges();
        var lostChanges = guarded.Saves.RollBackTo(savepoint);
        if (lostChanges is null)
            return;

        // The exception is thrown on the next use, because here it would hide the reason for the rollback.
        guarded.SetFailure(new InvalidOperationException(
            $"A rollback has undone changes of {guarded.Context.GetType().Name} from before the savepoint: {lostChanges}. "
            + "A nested lock's guard saved these changes after the savepoint was created, so the transaction will not be committed. "
            + "Call SaveChangesAsync before BeginTransaction or CreateSavepoint, or make the changes after it."));
    }
}
