using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>The base class for tests of an application that has two modules, each with its own fenced context.</summary>
public abstract class ModularShopTest(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    protected ModuleDb Module => Scope.GetRequiredService<ModuleDb>();

    /// <summary>Builds the application, and sets <see cref="ShopTest.Scope"/> to a new request scope.</summary>
    /// <param name="recordsOnAcquire">Whether <see cref="ShopDb"/>, which is registered last, has <c>RecordTokenOnAcquire</c>.</param>
    /// <param name="moduleRecordsOnAcquire">Whether <see cref="ModuleDb"/>, which is registered first, has <c>RecordTokenOnAcquire</c>.</param>
    protected void StartModules(bool recordsOnAcquire = false, bool moduleRecordsOnAcquire = false)
    {
        var services = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(Log)
            .AddSingleton<TimeProvider>(Time)
            .AddTestLocking()
            .AddDbContext<ShopDb>(Database.Configure)
            .AddDbContext<ModuleDb>(Database.Configure)
            .AddFence<ModuleDb>(options => options.RecordTokenOnAcquire = moduleRecordsOnAcquire)
            .AddFence<ShopDb>(options => options.RecordTokenOnAcquire = recordsOnAcquire);
        Scope = CreateScope(services);
    }
}
