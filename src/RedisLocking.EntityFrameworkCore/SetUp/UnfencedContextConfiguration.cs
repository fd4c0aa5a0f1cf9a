using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Adds the <see cref="UnfencedReadInterceptor"/> to each context that gets its options from dependency injection, and has no fence.</summary>
internal sealed class UnfencedContextConfiguration<TContext>(UnfencedReadInterceptor interceptor) : IDbContextOptionsConfiguration<TContext>
    where TContext : DbContext
{
    public void Configure(IServiceProvider serviceProvider, DbContextOptionsBuilder optionsBuilder)
    {
        if (!interceptor.IsFenced(typeof(TContext)))
            optionsBuilder.AddInterceptors(interceptor);
    }
}
