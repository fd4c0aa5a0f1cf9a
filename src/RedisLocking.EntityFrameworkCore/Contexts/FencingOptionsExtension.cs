using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Puts the interceptor and the transaction manager into the services of a context.</summary>
internal sealed class FencingOptionsExtension(TimeSpan? idleLimit) : IDbContextOptionsExtension
{
    public TimeSpan? IdleLimit => idleLimit;

    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    public void ApplyServices(IServiceCollection services)
    {
        services.AddSingleton<IInterceptor, FencingInterceptor>();
        services.AddSingleton<IInterceptor, TrackingInterceptor>();
        services.Replace(ServiceDescriptor.Scoped<IDbContextTransactionManager, FencingTransactionManager>());
    }

    public void Validate(IDbContextOptions options)
    {
        if (options.Extensions.FirstOrDefault(extension => extension.Info.IsDatabaseProvider) is { } provider)
            _ = DatabaseProvider.Named(provider.GetType().Assembly.GetName().Name);
    }

    private sealed class ExtensionInfo(FencingOptionsExtension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "Fencing ";

        public override int GetServiceProviderHashCode() => 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) => other is ExtensionInfo;

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) => debugInfo["RedisLocking:Fencing"] = "1";
    }
}
