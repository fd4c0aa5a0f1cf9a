using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Interceptors;
using RedisLocking.EntityFrameworkCore.Tables;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Shows that <c>AddFence</c> or <c>AddFencing</c> was called for a type of context.</summary>
internal sealed record FencingRegistration<TContext>(DbContextFencingOptions Options)
    where TContext : DbContext
{
    private readonly FirstReport _off = new();

    public static TContext ContextIn(IServiceProvider scope) =>
        scope.GetService<TContext>()
        ?? throw new FencingSetUpException(
            $"The fence of {typeof(TContext).Name} needs the context as a service. Call AddDbContext, AddDbContextPool or AddDbContextFactory for that type.");

    /// <summary>Whether the services belong to a test, which may have given the context a database or options that cannot be fenced.</summary>
    public bool IsInTest(IServiceProvider services) => TestHost.HasTestLocks(services) || (Options.IsRecommended && TestHost.HasTestServer(services));

    /// <summary>Whether the context of a test runs without its fence.</summary>
    public bool IsOff(IServiceProvider scope) =>
        IsInTest(scope) && ContextIn(scope).GetService<IDbContextTransactionManager>() is not FencingTransactionManager;

    /// <summary>Checks at the start that the context has the tables and the options of fencing.</summary>
    /// <exception cref="FencingSetUpException">Something is missing. The message names the remedy.</exception>
    public void Check(IServiceProvider services)
    {
        var scope = services.CreateAsyncScope();
        try
        {
            var context = ContextIn(scope.ServiceProvider);
            var logger = (services.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance).CreateLogger("RedisLocking.Fencing");
            if (IsOff(scope.ServiceProvider))
            {
                if (_off.TryTake())
                    FencingLog.NotFencedInTest(logger, typeof(TContext).Name);
                return;
            }

            _ = DatabaseProvider.Named(context.Database.ProviderName);
            _ = ContextSetUp.Require(context, needsFence: Options.GuardOwnTransactions);
            _ = LockingTables.Of(context);
            if (context.GetInfrastructure().GetService<FencingOptionsExtension.ReplacedManager>() is { } replaced)
                FencingLog.ManagerReplaced(logger, replaced.Name, context.GetType().Name);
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
