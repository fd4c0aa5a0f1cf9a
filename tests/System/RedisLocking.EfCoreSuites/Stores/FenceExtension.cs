using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EfCoreSuites.Stores;

/// <summary>
/// Adds the fence to the contexts of EF Core's fixtures. They use an internal service provider, which <c>AddFence</c> doesn't support. This class therefore
/// takes the options extension that <c>AddFence</c> creates for another context, and applies it as EF Core would.
/// </summary>
internal static class FenceExtension
{
    private static readonly IDbContextOptionsExtension Extension = Create();

    public static void AddTo(IServiceCollection services) => Extension.ApplyServices(services);

    // The options store an extension under its static type, which isn't public.
    public static void AddTo(DbContextOptionsBuilder builder)
    {
        var addExtension = typeof(IDbContextOptionsBuilderInfrastructure).GetMethod(nameof(IDbContextOptionsBuilderInfrastructure.AddOrUpdateExtension))!;
        addExtension.MakeGenericMethod(Extension.GetType()).Invoke(builder, [Extension]);
    }

    private static IDbContextOptionsExtension Create()
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddInMemoryLocking();
        services.AddDbContext<DbContext>(options => options.UseSqlite("Data Source=:memory:"));
        services.AddFence<DbContext>();

        var scope = services.BuildServiceProvider().CreateScope();
        var options = scope.ServiceProvider.GetRequiredService<DbContextOptions<DbContext>>();
        var fence = options.Extensions.Single(extension => extension.GetType().Assembly == typeof(LeaseFenceExtensions).Assembly);

        // EF Core validates an extension before it applies the services. The fence finds its provider in that step.
        fence.Validate(options);
        return fence;
    }
}
