using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Provides the base class for the transactions that the application sees. It reports savepoints to the <see cref="GuardedTransaction"/>, so that the fencing
/// tokens can be checked again after a rollback to a savepoint. Derived classes implement commit and rollback.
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
        AfterSavepoint(name);
    }

    public async Task CreateSavepointAsync(string name, CancellationToken cancellationToken = default)
    {
        await inner.CreateSavepointAsync(name, cancellationToken).ConfigureAwait(false);
        AfterSavepoint(name);
    }

    public void RollbackToSavepoint(string name)
    {
        inner.RollbackToSavepoint(name);
        AfterRollbackAsync(name, CancellationToken.None).GetAwaiter().GetResult();
    }

    public async Task RollbackToSavepointAsync(string name, CancellationToken cancellationToken = default)
    {
        await inner.RollbackToSavepointAsync(name, cancellationToken).ConfigureAwait(false);
        await AfterRollbackAsync(name, cancellationToken).ConfigureAwait(false);
    }

    public void ReleaseSavepoint(string name) => inner.ReleaseSavepoint(name);

    public Task ReleaseSavepointAsync(string name, CancellationToken cancellationToken = default) => inner.ReleaseSavepointAsync(name, cancellationToken);

    private void AfterSavepoint(string name)
    {
        if (Guarded is not { } guarded)
            return;

        guarded.Leases.OnSavepointCreated(name);
        guarded.Saves.OnSavepointCreated(name);
    }

    private Task AfterRollbackAsync(string savepoint, CancellationToken cancellationToken)
    {
        if (Guarded is not { } guarded)
            return Task.CompletedTask;

        guarded.Saves.AbandonChanges();
        var lostChanges = guarded.Saves.RollBackTo(savepoint);
        if (lostChanges is null)
            return ContextGuard.RestoreGuardsAsync(guarded, savepoint, cancellationToken);

        // The exception is thrown on the next use, because here it would hide the reason for the rollback.
        guarded.SetFailure(new InvalidOperationException(
            $"A rollback has undone changes of {guarded.Context.GetType().Name} from before the savepoint: {lostChanges}. "
            + "A nested lock's guard saved these changes after the savepoint was created, so the transaction will not be committed. "
            + "Call SaveChangesAsync before BeginTransaction or CreateSavepoint, or make the changes after it."));
        return Task.CompletedTask;
    }
}
