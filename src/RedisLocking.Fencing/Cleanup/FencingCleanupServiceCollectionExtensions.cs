using System.Data.Common;
using RedisLocking;
using RedisLocking.Cleanup;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the hosted service that removes old fences and answers. It may run on every server.</summary>
public static class FencingCleanupServiceCollectionExtensions
{
    /// <summary>
    /// Removes the old rows of the registered <see cref="SqlFence"/>, in the registered <see cref="DbDataSource"/>, and those of the registered
    /// <see cref="SqlAnswerStore"/>. The start fails if there is neither.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="configure">Sets the options.</param>
    public static IServiceCollection AddSqlCleanup(this IServiceCollection services, Action<FencingCleanupOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<FencingCleanupOptions>().Validate<IServiceProvider>(
            (_, provider) => HasSqlTables(provider),
            $"{nameof(AddSqlCleanup)} needs a registered {nameof(SqlFence)} and its {nameof(DbDataSource)}, or a registered {nameof(SqlAnswerStore)}.");
        return services.AddFencingCleanup(RemoveFencesAsync, configure).AddFencingCleanup(RemoveAnswersAsync);
    }

    /// <summary>Adds a step to the cleanup, for a table or a database that <see cref="AddSqlCleanup"/> does not find.</summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="remove">Gets the services of a new scope, removes what is old, and returns how much that was. An exception is logged.</param>
    /// <param name="configure">Sets the options, which all steps share.</param>
    public static IServiceCollection AddFencingCleanup(
        this IServiceCollection services, Func<IServiceProvider, FencingCleanupOptions, CancellationToken, Task<long>> remove, Action<FencingCleanupOptions>? configure = null)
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
        return scope.ServiceProvider.GetService<SqlFence>() is null
            ? FindAnswers(scope.ServiceProvider) is not null
            : scope.ServiceProvider.GetService<DbDataSource>() is not null;
    }

    private static SqlAnswerStore? FindAnswers(IServiceProvider services) => services.GetService<SqlAnswerStore>() ?? services.GetService<IAnswerStore>() as SqlAnswerStore;

    private static Task<long> RemoveAnswersAsync(IServiceProvider services, FencingCleanupOptions options, CancellationToken cancellationToken) =>
        FindAnswers(services)?.RemoveOldRowsAsync(cancellationToken) ?? Task.FromResult(0L);

    private static async Task<long> RemoveFencesAsync(IServiceProvider services, FencingCleanupOptions options, CancellationToken cancellationToken)
    {
        if (services.GetService<SqlFence>() is not { } fence)
            return 0;
        var connection = await services.GetRequiredService<DbDataSource>().OpenConnectionAsync(cancellationToken).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
            return await fence.RemoveOldRowsAsync(connection, options.KeepFencesFor, cancellationToken).ConfigureAwait(false);
    }
}
