using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Guards;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>A transaction as the application sees it. A subclass says what its end means.</summary>
internal abstract class WrappedTransaction(IDbContextTransaction inner) : IDbContextTransaction, IInfrastructure<DbTransaction>
{
    public IDbContextTransaction Inner => inner;

    public Guid TransactionId => inner.TransactionId;

    public bool SupportsSavepoints => inner.SupportsSavepoints;

    public DbTransaction Instance => inner.GetDbTransaction();

    protected abstract TransactionWatch? Watch { get; }

    public abstract void Commit();

    public abstract Task CommitAsync(CancellationToken cancellationToken = default);

    public abstract void Rollback();

    public abstract Task RollbackAsync(CancellationToken cancellationToken = default);

    public abstract void Dispose();

    public abstract ValueTask DisposeAsync();

    public void CreateSavepoint(string name)
    {
        inner.CreateSavepoint(name);
        Watch?.Passed.NoteSavepoint(name);
    }

    public async Task CreateSavepointAsync(string name, CancellationToken cancellationToken = default)
    {
        await inner.CreateSavepointAsync(name, cancellationToken).ConfigureAwait(false);
        Watch?.Passed.NoteSavepoint(name);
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

    private Task AfterRollbackAsync(string savepoint, CancellationToken cancellationToken)
    {
        if (Watch is not { } watch)
            return Task.CompletedTask;

        watch.AbandonChanges();
        return ContextGuard.RepeatAsync(watch, savepoint, cancellationToken);
    }
}
