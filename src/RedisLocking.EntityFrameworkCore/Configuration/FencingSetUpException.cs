using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>
/// Represents a configuration error in fencing. It's a separate type so that the startup checks can distinguish it from other failures of the context.
/// </summary>
internal sealed class FencingSetUpException(string message) : InvalidOperationException(message)
{
    public static FencingSetUpException ForTransactionManager(DbContext context, IDbContextTransactionManager other) => new(
        $"Fencing needs its own transaction manager in {context.GetType().Name}, but ReplaceService or another library "
        + $"has registered {other.GetType().Name}. Remove that registration, or guard the transactions with {nameof(SqlFence)} instead of AddFence.");

    public static FencingSetUpException ForIgnoredOptions(DbContext context)
    {
        var name = context.GetType().Name;
        return new FencingSetUpException(
            $"{name} does not use the options that fencing has configured. Register it with AddDbContext<{name}>(), and remove any registration that "
            + $"builds its options, such as in an Autofac module. Give it a constructor that takes DbContextOptions<{name}>, or call UseFencing() where "
            + $"you build its options. Specify {name} in AddFence, not its base class. "
            + "It cannot use a custom internal service provider, and no other registration may replace its options. In a test, call AddTestLocking.");
    }
}
