using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Diagnostics;

namespace RedisLocking.DependencyInjection;

/// <summary>Resolves the dependencies of this package's background services.</summary>
internal static class HostServices
{
    public static ILockProvider GetLocks(this IServiceProvider services, object? key) =>
        key is null ? services.GetRequiredService<ILockProvider>() : services.GetRequiredKeyedService<ILockProvider>(key);

    public static TimeProvider GetTime(this IServiceProvider services) => services.GetService<TimeProvider>() ?? TimeProvider.System;

    public static ILogger GetLogger(this IServiceProvider services) =>
        services.GetService<ILoggerFactory>()?.CreateLogger(HostingLog.Category) ?? NullLogger.Instance;
}
