using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Configuration;
using RedisLocking.EntityFrameworkCore.Contexts;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Refuses a context that the options of fencing have not reached.</summary>
internal static class ContextSetUp
{
    /// <exception cref="FencingSetUpException">The context has another manager.</exception>
    public static ContextState Require(DbContext context, bool needsFence = false) => context.GetService<IDbContextTransactionManager>() switch
    {
        IRelationalConnection or FencingTransactionManager when needsFence && ContextState.Of(context).Fence is null =>
            throw IgnoresOptions(context, alternative: ""),
        FencingTransactionManager => ContextState.Of(context),
        IRelationalConnection => throw IgnoresOptions(context, ", or call UseFencing() where you build its options"),
        var other => throw new FencingSetUpException(
            $"Fencing needs its own transaction manager in {context.GetType().Name}, but ReplaceService or another library has put in {other.GetType().Name}. "
            + $"Remove that, or guard with {nameof(SqlFence)} in place of AddFencing."),
    };

    private static FencingSetUpException IgnoresOptions(DbContext context, string alternative) => new(
        $"{context.GetType().Name} does not use the options that AddFence or AddFencing has configured. Give it a constructor that takes "
        + $"DbContextOptions<{context.GetType().Name}>{alternative}, and name that type in the call, not its base class. "
        + "It cannot have an internal service provider of its own, and no other registration may replace its options. In a test, call AddTestLocking.");
}
