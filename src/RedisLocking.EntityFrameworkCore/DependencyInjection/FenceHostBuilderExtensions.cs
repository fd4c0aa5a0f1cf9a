using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;
using RedisLocking;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that add fencing to a <see cref="DbContext"/> with the recommended options.</summary>
public static class FenceHostBuilderExtensions
{
    /// <summary>
    /// Makes the database reject the writes of a <c>[Locked]</c> endpoint or message after a newer holder of its lock has recorded its fencing token.
    /// Handlers need no changes. This method adds two tables to the model, so add a migration. Old rows are removed from these tables in the background.
    /// </summary>
    /// <typeparam name="TContext">The context type that the handlers resolve from the container.</typeparam>
    /// <param name="builder">The host builder. The context and the lock provider can be registered before or after this call.</param>
    /// <param name="configure">A delegate that configures the options.</param>
    /// <remarks>A handler that saves more than once also needs a transaction, or <see cref="FencedAttribute{TContext}"/>.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">An option is outside its range.</exception>
    /// <exception cref="InvalidOperationException">A previous call has already configured this context, or the options conflict with each other.</exception>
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
