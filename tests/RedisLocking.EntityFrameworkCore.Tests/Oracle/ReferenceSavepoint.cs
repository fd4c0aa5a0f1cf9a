using System.Data.Common;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Models a nested transaction as <see cref="AllowedDifferences"/> describes it. Plain EF Core would throw instead.</summary>
internal sealed class ReferenceSavepoint : IDbContextTransaction, IInfrastructure<DbTransaction>
{
    private readonly IDbContextTransaction _around;
    private readonly string _name;
    private bool _hasEnded;

    public ReferenceSavepoint(IDbContextTransaction around, string name)
    {
        _around = around;
        _name = name;
        around.CreateSavepoint(name);
    }

    public Guid TransactionId => _around.TransactionId;

    public DbTransaction Instance => _around.GetDbTransaction();

    public void Commit() => _hasEnded = true;

    public void Rollback() => Dispose();

    public void CreateSavepoint(string name) => _around.CreateSavepoint(name);

    public void ReleaseSavepoint(string name) => _around.ReleaseSavepoint(name);

    public void RollbackToSavepoint(string name) => _around.RollbackToSavepoint(name);

    public void Dispose()
    {
        if (!_hasEnded)
            RollbackToSavepoint(_name);
        _hasEnded = true;
    }

    public Task CommitAsync(CancellationToken cancellationToken = default) => Done(Commit);

    public Task RollbackAsync(CancellationToken cancellationToken = default) => Done(Rollback);

    public Task CreateSavepointAsync(string name, CancellationToken cancellationToken = default) => Done(() => CreateSavepoint(name));

    public Task ReleaseSavepointAsync(string name, CancellationToken cancellationToken = default) => Done(() => ReleaseSavepoint(name));

    public Task RollbackToSavepointAsync(string name, CancellationToken cancellationToken = default) => Done(() => RollbackToSavepoint(name));

    public ValueTask DisposeAsync() => new(Done(Dispose));

    private static Task Done(Action act)
    {
        act();
        return Task.CompletedTask;
    }
}
