using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata.Conventions.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Verifies that <c>AddFence</c> hides no internal service that a database provider implements. No test opens a connection.</summary>
[Tier.Unit]
public sealed class ProviderServiceTests
{
    public static MatrixTheoryData<Provider, bool> Registrations => new(Providers, [false, true]);

    private static Provider[] Providers =>
#if EFCORE10
        Enum.GetValues<Provider>();
#else
        [Provider.Sqlite, Provider.PostgreSql, Provider.SqlServer];
#endif

    [Theory]
    [MemberData(nameof(Registrations))]
    public void Fence_replaces_only_default_services_of_EF_Core_and_wraps_the_others(Provider provider, bool addsFenceFirst)
    {
        var database = new TestDatabase(provider, provider == Provider.Sqlite ? "Data Source=:memory:" : "Server=127.0.0.1");
        var plain = GetInternalServices(database.Options<StockDb>().Options);
        var fenced = GetFencedServices(database, addsFenceFirst);

        var overridden = plain.Values.Where(original => GetImplementation(fenced[original.ServiceType]) != GetImplementation(original)).ToList();
        var wrapped = overridden.FindAll(original => fenced.ContainsKey(GetImplementation(original)));
        var replaced = overridden.Except(wrapped).ToList();

        wrapped.Select(original => original.ServiceType.Name).ShouldBe(["IConcurrencyDetector", "IDatabase"], ignoreOrder: true);
        replaced.Select(original => original.ServiceType.Name)
            .ShouldBe(["IDbContextTransactionManager", "IEntityFinderSource", "ILocalViewListener", "IQueryContextFactory"], ignoreOrder: true);
        replaced.Select(GetImplementation)
            .ShouldAllBe(type => type.Assembly == typeof(DbContext).Assembly || type.Assembly == typeof(RelationalDatabase).Assembly);
    }

    private static Dictionary<Type, ServiceDescriptor> GetFencedServices(TestDatabase database, bool addsFenceFirst)
    {
        var services = new ServiceCollection().AddLogging().AddTestLocking();
        if (addsFenceFirst)
            services.AddFence<StockDb>().AddDbContext<StockDb>(database.Configure);
        else
            services.AddDbContext<StockDb>(database.Configure).AddFence<StockDb>();

        using var root = services.BuildServiceProvider();
        using var scope = root.CreateScope();
        return GetInternalServices(scope.ServiceProvider.GetRequiredService<DbContextOptions<StockDb>>());
    }

    // Registers the services as EF Core does, and returns the effective registration of each. EF Core uses all interceptors and convention plugins.
    private static Dictionary<Type, ServiceDescriptor> GetInternalServices(DbContextOptions<StockDb> options)
    {
        var services = new ServiceCollection();
        foreach (var extension in options.Extensions)
            extension.Validate(options);
        foreach (var extension in options.Extensions)
            extension.ApplyServices(services);

        return services
            .Where(service => service.ServiceType != typeof(IInterceptor) && service.ServiceType != typeof(IConventionSetPlugin))
            .GroupBy(service => service.ServiceType)
            .ToDictionary(registrations => registrations.Key, registrations => registrations.Last());
    }

    private static Type GetImplementation(ServiceDescriptor service) =>
        service.ImplementationType ?? service.ImplementationInstance?.GetType() ?? service.ImplementationFactory!.Method.DeclaringType!;
}
