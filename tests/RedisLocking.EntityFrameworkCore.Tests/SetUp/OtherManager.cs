using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.SetUp;

/// <summary>Simulates the transaction manager of another library.</summary>
internal sealed class OtherManager : IDbContextTransactionManager
{
    public IDbContextTransaction? CurrentTransaction => null;

    public IDbContextTransaction BeginTransaction() => throw new NotSupportedException();

    public Task<IDbContextTransaction> BeginTransactionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public void CommitTransaction() => throw new NotSupportedException();

    public Task CommitTransactionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public void RollbackTransaction() => throw new NotSupportedException();

    public Task RollbackTransactionAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public void ResetState() => throw new NotSupportedException();

    public Task ResetStateAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

internal sealed class OtherExtension : IDbContextOptionsExtension
{
    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    public void ApplyServices(IServiceCollection services) => services.AddScoped<IDbContextTransactionManager, OtherManager>();

    public void Validate(IDbContextOptions options)
    {
    }

    private sealed class ExtensionInfo(OtherExtension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is ExtensionInfo;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo)
        {
        }
    }
}
