using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using RedisLocking;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Sets up the fence of a <see cref="DbContext"/> in the recommended way.</summary>
public static class FenceHostBuilderExtensions
{
    /// <summary>
    /// Lets the database refuse the write of a <c>[Locked]</c> endpoint or message if a later holder of its lock has overtaken it. The
    /// handlers stay as they are. It adds two tables to the model, so add a migration. Their old rows are removed in the background.
    /// </summary>
    /// <typeparam name="TContext">The context, as the handlers get it from the container.</typeparam>
    /// <param name="builder">The builder of the host. The context and the locks may be added before or after.</param>
    /// <param name="configure">Sets the options.</param>
    /// <remarks>A handler that saves several times also needs a transaction, or <see cref="FencedAttribute{TContext}"/>.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">An option is outside its range.</exception>
    /// <exception cref="InvalidOperationException">An earlier call for this context has set the options.</exception>
    public static IHostApplicationBuilder AddFence<TContext>(this IHostApplicationBuilder builder, Action<DbContextFencingOptions>? configure = null)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(builder);
        Add<TContext>(builder.Services, configure);
        return builder;
    }

    /// <inheritdoc cref="AddFence{TContext}(IHostApplicationBuilder, Action{DbContextFencingOptions}?)"/>
    public static IHostBuilder AddFence<TContext>(this IHostBuilder builder, Action<DbContextFencingOptions>? configure = null)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.ConfigureServices((_, services) => Add<TContext>(services, configure));
    }

    private static void Add<TContext>(IServiceCollection services, Action<DbContextFencingOptions>? configure)
        where TContext : DbContext =>
        DbContextFencingServiceCollectionExtensions.Add<TContext>(
            services, new() { IsRecommended = true, GuardOwnTransactions = true, RemoveOldRows = true, StoreAnswers = false }, configure);
}
