using System.ComponentModel;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking;
using RedisLocking.Core.Attributes.Providers;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Answers;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Interceptors;
using RedisLocking.EntityFrameworkCore.SetUp;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers fencing for a <see cref="DbContext"/>.</summary>
public static class DbContextFencingServiceCollectionExtensions
{
    /// <summary>
    /// Lets endpoints and messages be <c>[Fenced&lt;TContext&gt;]</c>, and stores the answers of idempotent requests in the context's database.
    /// With <see cref="DbContextFencingOptions.GuardOwnTransactions"/>, it fences every locked request in the application's own transactions.
    /// Call it before or after the registration of the context and of the locks. The model needs <c>AddLockingTables</c>. Prefer
    /// <c>builder.AddFence&lt;TContext&gt;()</c>.
    /// </summary>
    /// <typeparam name="TContext">The context.</typeparam>
    /// <param name="services">The services.</param>
    /// <param name="configure">Sets the options. It runs at once.</param>
    /// <exception cref="ArgumentOutOfRangeException">An option is outside its range.</exception>
    /// <exception cref="InvalidOperationException">An earlier call for this context has set the options.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static IServiceCollection AddFencing<TContext>(this IServiceCollection services, Action<DbContextFencingOptions>? configure = null)
        where TContext : DbContext =>
        Add<TContext>(services, new DbContextFencingOptions(), configure);

    internal static IServiceCollection Add<TContext>(IServiceCollection services, DbContextFencingOptions options, Action<DbContextFencingOptions>? configure)
        where TContext : DbContext
    {
        ArgumentNullException.ThrowIfNull(services);
        if (services.FirstOrDefault(service => service.ServiceType == typeof(FencingRegistration<TContext>)) is { } earlier)
        {
            // After AddFencing, AddFence would leave the context without the fence that it promises.
            var isSame = !options.IsRecommended || earlier.ImplementationInstance is FencingRegistration<TContext> { Options.IsRecommended: true };
            return configure is null && isSame ? services : throw new InvalidOperationException(
                $"AddFence or AddFencing<{typeof(TContext).Name}> was called before. Set its options in the first call.");
        }

        configure?.Invoke(options);
        if (options is { RecordTokenOnAcquire: true, GuardOwnTransactions: false })
            throw new InvalidOperationException($"{nameof(options.RecordTokenOnAcquire)} requires {nameof(options.GuardOwnTransactions)}. Set both.");

        var registration = new FencingRegistration<TContext>(options, services);
        services.AddSingleton(registration).AddSingleton<FencingRegistration>(registration);
        services.TryAddSingleton(new FencedDatabase());
        services.TryAddSingleton<StartupChecks>();
        services.ConfigureDbContext<TContext>((scope, context) => FencingOptionsExtension.AddTo(context, options, registration.IsInTest(scope)));
        if (options.GuardOwnTransactions)
        {
            options.GuardUsage ??= GuardUsage.InProcess;
            services.AddSingleton(_ => new GuardedContextType(typeof(TContext), typeof(DbContextOptions<TContext>), services)
            {
                RecordsTokenOnAcquire = options.RecordTokenOnAcquire,
            });
            services.TryAddScoped<ApplicationTransactions, ScopeContexts>();
            services.ConfigureDbContext<TContext>(static (scope, _) => ScopeContexts.NoteOptions(scope, typeof(TContext)));
            services.AddHostedService<StartupCheckService>();
        }

        // A lock provider registers its store only if there is none, and the last registration wins.
        if (options.StoreAnswers
            && services.Where(service => service.ServiceType == typeof(IAnswerStore) && !service.IsKeyedService).All(ProviderServices.IsStoreOfProvider))
            services.AddSingleton<IAnswerStore, ContextAnswerStore<TContext>>();
        return options.RemoveOldRows ? services.AddFencingCleanup(new OldRowCleanup(registration).RunAsync) : services;
    }
}
