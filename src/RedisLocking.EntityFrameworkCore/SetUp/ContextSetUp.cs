using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Contexts;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Verifies that the fencing options were applied to a context.</summary>
internal static class ContextSetUp
{
    /// <summary>Returns the state of a context that is configured for fencing.</summary>
    /// <param name="context">The context to verify.</param>
    /// <param name="needsAutomaticFence">Whether the context must also have the fence of <see cref="DbContextFencingOptions.GuardOwnTransactions"/>.</param>
    /// <exception cref="FencingSetUpException">The context ignores the fencing options, or has another transaction manager.</exception>
    public static ContextState Require(DbContext context, bool needsAutomaticFence = false)
    {
        // EF Core's default transaction manager is the connection.
        var manager = context.GetService<IDbContextTransactionManager>();
        if (manager is not (FencingTransactionManager or IRelationalConnection))
        {
            throw new FencingSetUpException(
                $"Fencing needs its own transaction manager in {context.GetType().Name}, but ReplaceService or another library "
                + $"has registered {manager.GetType().Name}. "
                + $"Remove that registration, or guard the transactions with {nameof(SqlFence)} instead of AddFence.");
        }

        if (needsAutomaticFence && FencedContext.From(context) is null)
            throw CreateOptionsIgnoredException(context, alternative: "");
        if (manager is not FencingTransactionManager)
            throw CreateOptionsIgnoredException(context, alternative: ", or call UseFencing() where you build its options");

        return ContextState.GetOrCreate(context);
    }

    private static FencingSetUpException CreateOptionsIgnoredException(DbContext context, string alternative)
    {
        var name = context.GetType().Name;
        return new FencingSetUpException(
            $"{name} does not use the options that fencing has configured. Register it with AddDbContext<{name}>(), and remove any registration that "
            + $"builds its options, such as in an Autofac module. Give it a constructor that takes DbContextOptions<{name}>{alternative}. "
            + $"Specify {name} in AddFence, not its base class. "
            + "It cannot use a custom internal service provider, and no other registration may replace its options. In a test, call AddTestLocking.");
    }
}
