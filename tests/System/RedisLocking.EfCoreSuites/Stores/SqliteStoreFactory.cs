using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.EntityFrameworkCore.TestUtilities;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.EfCoreSuites.Locks;
using RedisLocking.EfCoreSuites.Suites;

namespace RedisLocking.EfCoreSuites.Stores;

/// <summary>Creates the SQLite databases of one fixture, and configures its contexts with or without the fence.</summary>
internal sealed class SqliteStoreFactory(Suite suite, string folder) : RelationalTestStoreFactory
{
    // A connection that waits for another connection of the same test would otherwise fail only after 30 seconds.
    private const int TimeoutSeconds = 3;

    private readonly List<SqliteStore> _stores = [];

    public string Folder => folder;

    public required bool IsFenced { get; init; }

    /// <summary>Gets whether each context opens a pooled connection, as in an application. The suites expect all contexts to share an open one.</summary>
    public bool UsesConnectionPool { get; init; }

    public SqliteStore FixtureStore => _stores[0];

    public KeyCounter Keys { get; } = new();

    public override TestStore Create(string storeName) => GetOrCreate(storeName);

    public override TestStore GetOrCreate(string storeName)
    {
        var settings = new SqliteConnectionStringBuilder
        {
            DataSource = Path.Combine(folder, $"{Guid.NewGuid():N}.db"),
            Pooling = UsesConnectionPool,
            DefaultTimeout = TimeoutSeconds,
            Cache = suite.NeedsSharedCache ? SqliteCacheMode.Shared : SqliteCacheMode.Private,
        };
        var store = new SqliteStore(storeName, this, settings) { UseConnectionString = UsesConnectionPool };
        _stores.Add(store);
        return store;
    }

    public override IServiceCollection AddProviderServices(IServiceCollection serviceCollection)
    {
        serviceCollection.AddEntityFrameworkSqlite();
        if (suite.UsesLazyLoadingProxies || suite.UsesChangeTrackingProxies)
            serviceCollection.AddEntityFrameworkProxies();

        if (IsFenced)
        {
            FenceExtension.AddTo(serviceCollection);
            LockSwitchHooks.AddTo(serviceCollection);
        }

        return serviceCollection.AddScoped<IConventionSetPlugin>(_ => new SqliteModelConvention(suite, Keys));
    }

    public DbContextOptionsBuilder Configure(DbContextOptionsBuilder builder)
    {
        builder.UseSqlite(sqlite => sqlite.CommandTimeout(TimeoutSeconds).UseQuerySplittingBehavior(QuerySplittingBehavior.SingleQuery));
        builder.ConfigureWarnings(ConfigureWarnings);
        if (suite.UsesLazyLoadingProxies)
            builder.UseLazyLoadingProxies();
        if (suite.UsesChangeTrackingProxies)
            builder.UseChangeTrackingProxies();
        if (IsFenced)
            FenceExtension.AddTo(builder);
        return builder;
    }

    public void TakeSnapshots() => _stores.ForEach(store => store.TakeSnapshot());

    /// <summary>Resets the databases to their seeded content, which is much faster than seeding them again.</summary>
    public void RestoreSnapshots()
    {
        _stores.ForEach(store => store.RestoreSnapshot());
        Keys.Reset();
    }

    private void ConfigureWarnings(WarningsConfigurationBuilder warnings)
    {
        warnings.Ignore(
            SqliteEventId.CompositeKeyWithValueGeneration,
            SqliteEventId.SchemaConfiguredWarning,
            RelationalEventId.BoolWithDefaultWarning,
            CoreEventId.ManyServiceProvidersCreatedWarning);
        suite.ConfigureWarnings?.Invoke(warnings);
    }
}
