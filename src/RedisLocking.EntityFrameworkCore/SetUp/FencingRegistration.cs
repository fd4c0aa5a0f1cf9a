using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Interceptors;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Shows that <c>AddFencing</c> was called for a type of context.</summary>
internal sealed record FencingRegistration<TContext>(DbContextFencingOptions Options)
    where TContext : DbContext
{
    public static TContext ContextIn(IServiceProvider scope) =>
        scope.GetService<TContext>()
        ?? throw new FencingSetUpException($"AddFencing<{typeof(TContext).Name}> needs the context as a service. Call AddDbContext, AddDbContextPool or AddDbContextFactory for that type.");

    /// <summary>Checks at the start that the context has the tables and the options of fencing.</summary>
    /// <exception cref="FencingSetUpException">Something is missing. The message names the remedy.</exception>
    public void Check(IServiceProvider services)
    {
        var scope = services.CreateAsyncScope();
        try
        {
            var context = ContextIn(scope.ServiceProvider);
            _ = LockingTables.Of(context);
            _ = ContextSetUp.Require(context, needsFence: Options.GuardOwnTransactions);
            if (context.GetInfrastructure().GetService<FencingOptionsExtension.ReplacedManager>() is { } replaced
                && services.GetService<ILoggerFactory>() is { } loggers)
            {
                FencingLog.ManagerReplaced(loggers.CreateLogger("RedisLocking.Fencing"), replaced.Name, context.GetType().Name);
            }
        }
        catch (Exception failure) when (failure is not FencingSetUpException)
        {
            // The context may need a request, for example to choose a tenant's database. Its first use makes the same checks.
        }
        finally
        {
            // A service that the context needs may only be disposed asynchronously.
            scope.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }
}
