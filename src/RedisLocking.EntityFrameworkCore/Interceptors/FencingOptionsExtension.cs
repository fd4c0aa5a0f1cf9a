using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.OwnTransactions;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Puts the interceptors and the transaction manager into the services of a context.</summary>
internal sealed class FencingOptionsExtension(DbContextFencingOptions settings) : IDbContextOptionsExtension
{
    public DbContextFencingOptions Settings => settings;

    public DbContextOptionsExtensionInfo Info => new ExtensionInfo(this);

    /// <summary>What an earlier call has set stays, unless this one sets it too.</summary>
    public static void AddTo(DbContextOptionsBuilder options, TimeSpan? idleLimit, bool guardsOwnTransactions)
    {
        var earlier = options.Options.FindExtension<FencingOptionsExtension>()?.Settings;
        ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension(new FencingOptionsExtension(new DbContextFencingOptions
        {
            IdleLimit = idleLimit ?? earlier?.IdleLimit,
            GuardOwnTransactions = guardsOwnTransactions || earlier is { GuardOwnTransactions: true },
        }));
    }

    public void ApplyServices(IServiceCollection services)
    {
        // Contexts with different settings can share these services.
        services.AddScoped(static scope => scope.GetRequiredService<IDbContextOptions>().FindExtension<FencingOptionsExtension>()!.Settings);
        services.AddSingleton<IInterceptor, FencingInterceptor>();
        services.AddSingleton<IInterceptor, QueryTags>();
        if (settings.GuardOwnTransactions)
        {
            services.AddScoped<ConnectionOpens>().AddScoped<IConcurrencyDetector>(static scope => scope.GetRequiredService<ConnectionOpens>());
            services.AddSingleton<IInterceptor, OwnConnectionInterceptor>();
            services.AddSingleton<IInterceptor, OwnTransactionInterceptor>();
            services.AddSingleton<IInterceptor, OwnCommandInterceptor>();
        }

        if (services.LastOrDefault(service => service.ServiceType == typeof(IDbContextTransactionManager) && IsForeign(service)) is { } other)
            services.AddSingleton(new ReplacedManager($"{other.ImplementationType ?? other.ImplementationFactory?.Method.DeclaringType}"));
        services.RemoveAll<IDbContextTransactionManager>().AddScoped<IDbContextTransactionManager, FencingTransactionManager>();
    }

    public void Validate(IDbContextOptions options)
    {
        if (options.Extensions.FirstOrDefault(extension => extension.Info.IsDatabaseProvider) is { } provider)
            _ = DatabaseProvider.Named(provider.GetType().Assembly.GetName().Name);
    }

    // EF registers a factory that returns the connection.
    private static bool IsForeign(ServiceDescriptor manager) =>
        manager.ImplementationType is not null || manager.ImplementationFactory?.Method.DeclaringType?.Assembly != typeof(IRelationalConnection).Assembly;

    /// <summary>Shows the check at the start that another library had put in its own transaction manager.</summary>
    internal sealed record ReplacedManager(string Name);

    private sealed class ExtensionInfo(FencingOptionsExtension extension) : DbContextOptionsExtensionInfo(extension)
    {
        public override bool IsDatabaseProvider => false;

        public override string LogFragment => "Fencing ";

        public override int GetServiceProviderHashCode() => extension.Settings.GuardOwnTransactions ? 1 : 0;

        public override bool ShouldUseSameServiceProvider(DbContextOptionsExtensionInfo other) =>
            other is ExtensionInfo && other.GetServiceProviderHashCode() == GetServiceProviderHashCode();

        public override void PopulateDebugInfo(IDictionary<string, string> debugInfo) =>
            debugInfo["RedisLocking:Fencing"] = extension.Settings.GuardOwnTransactions ? "own transactions" : "requests";
    }
}
