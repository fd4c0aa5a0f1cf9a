using RedisLocking;
using RedisLocking.EntityFrameworkCore.Interceptors;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Prepares a context for fencing where <c>AddFencing</c> cannot reach its options.</summary>
public static class FencingDbContextOptionsBuilderExtensions
{
    /// <summary>
    /// Lets fencing see the commands and transactions of the context. <c>AddFencing</c> does this for options from the container. Call it
    /// in <c>OnConfiguring</c>, or where you build options yourself.
    /// </summary>
    /// <param name="options">The options of the context.</param>
    /// <param name="idleLimit">See <see cref="DbContextFencingOptions.IdleLimit"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="idleLimit"/> is outside its range.</exception>
    public static DbContextOptionsBuilder UseFencing(this DbContextOptionsBuilder options, TimeSpan? idleLimit = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        FencingOptionsExtension.AddTo(options, new DbContextFencingOptions { IdleLimit = DbContextFencingOptions.Checked(idleLimit) });
        return options;
    }

    /// <inheritdoc cref="UseFencing(DbContextOptionsBuilder, TimeSpan?)"/>
    public static DbContextOptionsBuilder<TContext> UseFencing<TContext>(this DbContextOptionsBuilder<TContext> options, TimeSpan? idleLimit = null)
        where TContext : DbContext =>
        (DbContextOptionsBuilder<TContext>)UseFencing((DbContextOptionsBuilder)options, idleLimit);
}
