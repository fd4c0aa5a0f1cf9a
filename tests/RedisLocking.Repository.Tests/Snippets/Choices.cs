using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the lock policies for docs/web/endpoints.md.</summary>
internal static class Choices
{
    public static void Configure(IServiceCollection services)
    {
        #region choosing-policies
        services.Configure<LockingOptions>(locking =>
        {
            locking.DefaultPolicy = new LockPolicy { WhenLost = WhenLost.Abort };
            locking.AddPolicy("in-turn", locking.DefaultPolicy with { Wait = TimeSpan.FromSeconds(2), MaxHold = TimeSpan.FromMinutes(1) });
            locking.AddPolicy("one-click", locking.DefaultPolicy with { MinHold = TimeSpan.FromSeconds(1) });
        });
        #endregion
    }
}
