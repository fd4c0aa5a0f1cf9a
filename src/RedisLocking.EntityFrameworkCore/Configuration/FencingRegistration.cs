using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>Shows that <c>AddFencing</c> was called for a type of context.</summary>
internal sealed record FencingRegistration<TContext>(DbContextFencingOptions Options)
    where TContext : DbContext
{
    public static TContext ContextIn(IServiceProvider scope) =>
        scope.GetService<TContext>()
        ?? throw new FencingSetUpException($"AddFencing<{typeof(TContext).Name}> needs the context as a service. Call AddDbContext, AddDbContextPool or AddDbContextFactory for that type.");
}
