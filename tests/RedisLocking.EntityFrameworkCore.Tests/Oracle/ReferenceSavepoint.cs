using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Models a nested transaction as <see cref="AllowedDifferences"/> describes it. Plain EF Core would throw instead.</summary>
internal sealed class ReferenceSavepoint : IDbContextTransaction, IInfrastructure<DbTransaction>
{
    private readonly IDbContextTransaction _outer;
    private readonly string _name;
    private bool _isCompleted;

    public ReferenceSavepoint(IDbContextTransaction outer, string name)
    {
        _outer = outer;
        _name = name;
        outer.CreateSavepoint(name);
    }

    public Guid TransactionId => _outer.TransactionId;

    public DbTransaction Instance => _outer.GetDbTransaction();

    public void Commit() => _isCompleted = true;

    public void Rollback() => Dispose();

    public void CreateSavepoint(string name) => _outer.CreateSavepoint(name);

    public void ReleaseSavepoint(string name) => _outer.ReleaseSavepoint(name);

    public void RollbackToSavepoint(string name) => _outer.RollbackToSavepoint(name);

    public void Dispose()
    {
        if (!_isCompleted)
            RollbackToSavepoint(_name);
        _isCompleted = true;
    }

    public Task CommitAsync(CancellationToken cancellationToken = default) => RunSynchronously(Commit);

    public Task RollbackAsync(CancellationToken cancellationToken = default) => RunSynchronously(Rollback);

    public Task CreateSavepointAsync(string name, CancellationToken cancellationToken = default) => RunSynchronously(() => CreateSavepoint(name));

    public Task ReleaseSavepointAsync(string name, CancellationToken cancellationToken = default) => RunSynchronously(() => ReleaseSavepoint(name));

    public Task RollbackToSavepointAsync(string name, CancellationToken cancellationToken = default) => RunSynchronously(() => RollbackToSavepoint(name));

    public ValueTask DisposeAsync() => new(RunSynchronously(Dispose));

    private static Task RunSynchronously(Action action)
    {
        action();
        return Task.CompletedTask;
    }
}
