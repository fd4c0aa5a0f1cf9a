using System.Data.Common;
using RedisLocking;
using RedisLocking.Cleanup;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>
/// Provides extension methods that add a hosted service to remove old fence rows and stored responses. The service can run on every application instance.
/// </summary>
public static class FencingCleanupServiceCollectionExtensions
{
    /// <summary>
    /// Adds cleanup steps for the registered <see cref="SqlFence"/>, which uses the registered <see cref="DbDataSource"/>, and for the registered
    /// <see cref="SqlAnswerStore"/>. The application fails to start if neither is registered.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A delegate that configures the options.</param>
    /// <remarks>
    /// The hosted service deletes 1,000 rows per statement, skips locked rows except on SQLite, and never enlists in a <c>TransactionScope</c>. It logs
    /// failures as event 2 in the category <c>RedisLocking.Fencing</c>.
    /// </remarks>
    public static IServiceCollection AddSqlCleanup(this IServiceCollection services, Action<FencingCleanupOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<FencingCleanupOptions>().Validate<IServiceProvider>(
            (_, provider) => HasSqlTables(provider),
            $"{nameof(AddSqlCleanup)} needs a registered {nameof(SqlFence)} and its {nameof(DbDataSource)}, or a registered {nameof(SqlAnswerStore)}.");
        return services.AddFencingCleanup(RemoveFencesAsync, configure).AddFencingCleanup(RemoveResponsesAsync);
    }

    /// <summary>Adds a cleanup step for a table or database that <see cref="AddSqlCleanup"/> doesn't cover.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="remove">
    /// A delegate that receives the services of a new scope, removes the old rows, and returns their number. If it throws, the exception is logged.
    /// </param>
    /// <param name="configure">A delegate that configures the options, which all steps share.</param>
    public static IServiceCollection AddFencingCleanup(
        this IServiceCollection services,
        Func<IServiceProvider, FencingCleanupOptions, CancellationToken, Task<long>> remove,
        Action<FencingCleanupOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(remove);
        var options = services.AddOptions<FencingCleanupOptions>();
        if (configure is not null)
            options.Configure(configure);
        return services.AddSingleton(new CleanupStep(remove)).AddHostedService<CleanupService>();
    }

    private static bool HasSqlTables(IServiceProvider provider)
    {
        using var scope = provider.CreateScope();
        var services = scope.ServiceProvider;

        // Unlike the response store, a fence has no data source, so its cleanup needs a registered one.
        if (services.GetService<SqlFence>() is not null)
            return services.GetService<DbDataSource>() is not null;

        return FindResponseStore(services) is not null;
    }

    private static SqlAnswerStore? FindResponseStore(IServiceProvider services) =>
        services.GetService<SqlAnswerStore>() ?? services.GetService<IAnswerStore>() as SqlAnswerStore;

    private static Task<long> RemoveResponsesAsync(IServiceProvider services, FencingCleanupOptions options, CancellationToken cancellationToken) =>
        FindResponseStore(services)?.RemoveOldRowsAsync(cancellationToken) ?? Task.FromResult(0L);

    private static async Task<long> RemoveFencesAsync(IServiceProvider services, FencingCleanupOptions options, CancellationToken cancellationToken)
    {
        if (services.GetService<SqlFence>() is not { } fence)
            return 0;

        var connection = await services.GetRequiredService<DbDataSource>().OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
            return await fence.RemoveOldRowsAsync(connection, options.KeepFencesFor, cancellationToken).ConfigureAwait(false);
    }
}
