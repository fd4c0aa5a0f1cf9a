using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Builds the service providers of one simulated process on demand. They all share one lock provider.</summary>
/// <param name="database">The default database.</param>
/// <param name="now">The fixed time of the process. A process with a later time gets higher fencing tokens.</param>
/// <param name="interceptsCommands">Whether a handler can also be paused or fail inside a step.</param>
internal sealed class Applications(TestDatabase database, DateTimeOffset now, bool interceptsCommands) : IAsyncDisposable
{
    private readonly Dictionary<(Fencing, Mapping, Settings), ServiceProvider> _providers = [];

    public TestLocks Locks { get; } = new(new ManualTime(now));

    public static void Configure(DbContextOptionsBuilder options, TestDatabase database, ShopModel model, bool retries, bool interceptsCommands = true)
    {
        database.Configure(options);
        options.UseSnakeCaseNamingConvention()
            .ReplaceService<IModelCacheKeyFactory, OracleDb.OracleCacheKeyFactory>()
            .AddInterceptors(model);
        if (interceptsCommands)
            options.AddInterceptors(new CommandWatcher());
        else
            CommandWatcher.ObserveWithoutInterceptor(options);

        if (model.Mapping == Mapping.LazyLoadingProxies)
            options.UseLazyLoadingProxies();
        if (model.Mapping == Mapping.ChangeTrackingProxies)
            options.UseChangeTrackingProxies();
        if (retries)
        {
            var relational = RelationalOptionsExtension.Extract(options.Options)
                .WithExecutionStrategyFactory(dependencies => new FaultRetryingStrategy(dependencies));

            // An extension is stored under its type argument, so dynamic selects the provider's concrete type.
            ((IDbContextOptionsBuilderInfrastructure)options).AddOrUpdateExtension((dynamic)relational);
        }
    }

    public IServiceProvider GetOrBuildServices(Fencing fencing, Mapping mapping, Settings settings)
    {
        // Only these two settings affect the registrations.
        var key = (fencing, mapping, settings & (Settings.RetryingStrategy | Settings.PooledContexts));
        if (!_providers.TryGetValue(key, out var services))
        {
            services = Build(fencing, mapping, settings);
            _providers[key] = services;
        }

        return services;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var services in _providers.Values)
            await services.DisposeAsync();
        await Locks.DisposeAsync();
    }

    private ServiceProvider Build(Fencing fencing, Mapping mapping, Settings settings)
    {
        var services = new ServiceCollection().AddLogging().AddTestLocking(Locks);
        if (settings.HasFlag(Settings.PooledContexts))
            services.AddDbContextPool<OracleDb>(ConfigureOptions);
        else
            services.AddDbContext<OracleDb>(ConfigureOptions, optionsLifetime: ServiceLifetime.Singleton);

        if (fencing != Fencing.None)
            services.AddFence<OracleDb>();
        return services.BuildServiceProvider(validateScopes: true);

        void ConfigureOptions(DbContextOptionsBuilder options)
        {
            var model = new ShopModel(mapping, HasLockingTables: fencing != Fencing.None);
            Configure(options, database, model, settings.HasFlag(Settings.RetryingStrategy), interceptsCommands);
        }
    }

    private sealed class FaultRetryingStrategy(ExecutionStrategyDependencies dependencies) : ExecutionStrategy(dependencies, maxRetryCount: 5, TimeSpan.Zero)
    {
        protected override bool ShouldRetryOn(Exception exception) => exception is InjectedFault { IsRetried: true };
    }
}

internal sealed class InjectedFault(bool isRetried) : Exception("The test injected a failure into this command.")
{
    public bool IsRetried => isRetried;
}
