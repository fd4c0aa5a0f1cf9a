using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Core.Locks.Development;

/// <summary>
/// Checks whether the application runs in the Development environment. The environment's name is in the configuration, so
/// this needs no reference to hosting.
/// </summary>
internal static class DevelopmentHost
{
    public static bool IsDevelopment(IServiceProvider services) =>
        string.Equals(services.GetService<IConfiguration>()?["environment"], "Development", StringComparison.OrdinalIgnoreCase);
}
