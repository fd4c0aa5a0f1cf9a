using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Overview;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>
/// Simulates a large Redis database for the service's scans. Its timestamps never advance, so the cooldown after a scan lasts for the rest of the test.
/// </summary>
internal sealed class EndlessCooldownClock : TimeProvider
{
    public static void Register(IServiceCollection services)
    {
        var clock = new EndlessCooldownClock();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<LockSurvey>(provider, clock));
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<WaitCache>(provider, clock));
    }

    public override long GetTimestamp() => 0;
}
