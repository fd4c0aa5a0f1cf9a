using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>Reports a missing lock provider with an error that explains how to register one.</summary>
internal static class MissingProvider
{
    /// <summary>Gets the registered lock provider.</summary>
    /// <exception cref="InvalidOperationException">No provider is registered. The message includes the call to add.</exception>
    public static ILockProvider GetProviderOrThrow(IServiceProvider services) =>
        services.GetService<ILockProvider>()
        ?? throw new InvalidOperationException(
            "No lock provider is registered: call builder.AddRedisLocks(). In a test, call services.AddTestLocking(). "
            + "For locks within a single process, call builder.Services.AddInMemoryLocking().");
}
