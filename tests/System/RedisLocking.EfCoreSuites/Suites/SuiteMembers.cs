using System.Reflection;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.EfCoreSuites.Stores;

namespace RedisLocking.EfCoreSuites.Suites;

/// <summary>Implements the members that a test class or a fixture leaves to the database provider.</summary>
internal sealed class SuiteMembers(Suite suite, SuiteInstance instance)
{
    private SqliteStoreFactory Stores => instance.Stores;

    /// <summary>Returns the body of a virtual method, which receives the arguments as an array, or null to inherit the method.</summary>
    public Func<object?[], object?>? FindBody(MethodInfo method) => method.Name switch
    {
        "get_TestStoreFactory" or "get_NonSharedTestStoreFactory" => _ => Stores,
        "get_TestHelpers" when method.IsAbstract => _ => new SqliteTestHelpers(Stores),
        "get_StoreName" when method.IsAbstract => _ => suite.Name,
        "get_ContextType" when suite.ContextType is not null => _ => suite.ContextType,
        "get_Finder" => _ => CreateFinder(),
        "UseTransaction" => arguments => UseTransaction((DatabaseFacade)arguments[0]!, (IDbContextTransaction)arguments[1]!),
        "CreateDbParameter" => arguments => new SqliteParameter((string)arguments[0]!, arguments[1]),
        "ConfigureProvider" => arguments => Stores.Configure(((DbContextOptionsBuilder)arguments[0]!).UseSqlite()),
        "CreateBadUniverse" => arguments => CreateContextWithoutDatabase(method.ReturnType, (DbContextOptionsBuilder)arguments[0]!),
        "CreateContextWithConnectionString" => _ => CreateContextWithConnectionString(),
        "InjectInterceptors" => arguments => InjectInterceptors((IServiceCollection)arguments[0]!, (IEnumerable<IInterceptor>)arguments[1]!),
        _ when IsGetter(method, suite.TrueProperties) => _ => true,
        _ when IsGetter(method, suite.FalseProperties) => _ => false,
        _ when method.IsAbstract => _ => GetDefaultResult(method.ReturnType),
        _ => null,
    };

    private static bool IsGetter(MethodInfo method, string[] propertyNames) => propertyNames.Any(name => method.Name == $"get_{name}");

    private static object? GetDefaultResult(Type type)
    {
        if (type == typeof(Task))
            return Task.CompletedTask;
        return type.IsValueType && type != typeof(void) ? Activator.CreateInstance(type) : null;
    }

    private static IDbContextTransaction? UseTransaction(DatabaseFacade database, IDbContextTransaction transaction) =>
        database.UseTransaction(transaction.GetDbTransaction());

    private object? CreateFinder()
    {
        var nestedTypes = suite.TestBase!.GetNestedTypes(BindingFlags.Public | BindingFlags.NonPublic);
        var candidates = nestedTypes.Concat(nestedTypes.SelectMany(type => type.GetNestedTypes()));
        var finderType = candidates.Single(type => type.Name == suite.FinderName);
        return Activator.CreateInstance(finderType.MakeGenericType(instance.Fixture.GetType()));
    }

    private object? CreateContextWithoutDatabase(Type contextType, DbContextOptionsBuilder builder)
    {
        builder.UseSqlite($"Data Source={Path.Combine(Stores.Folder, "missing", "missing.db")}");
        return Activator.CreateInstance(contextType, Stores.Configure(builder).Options);
    }

    private DbContext CreateContextWithConnectionString()
    {
        var fixture = (FixtureBase)instance.Fixture;
        var services = (IServiceProvider)fixture.GetType().GetProperty("ServiceProvider")!.GetValue(fixture)!;
        var builder = new DbContextOptionsBuilder().UseSqlite(Stores.FixtureStore.ConnectionString);
        Stores.Configure(builder);
        return new DbContext(fixture.AddOptions(builder).UseInternalServiceProvider(services).Options);
    }

    private IServiceCollection InjectInterceptors(IServiceCollection services, IEnumerable<IInterceptor> interceptors)
    {
        Stores.AddProviderServices(services);
        foreach (var interceptor in interceptors)
            services.AddSingleton(interceptor);
        return services;
    }
}
