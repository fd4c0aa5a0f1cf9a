using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking;
using RedisLocking.Core.Requests.Providers;
using RedisLocking.Core.Requests.SetUp;
using RedisLocking.Testing;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that replace an application's lock provider with <see cref="TestLocks"/>.</summary>
public static class TestLockingServiceCollectionExtensions
{
    /// <summary>
    /// Registers a <see cref="TestLocks"/> as <see cref="ILockProvider"/> and its administration as <see cref="ILockAdministration"/>,
    /// replacing all registrations that have no service key. The application under test can call <c>AddRedisLocks</c> as usual, and needs
    /// neither Redis nor a connection string. An <see cref="IAnswerStore"/> that the application registers isn't replaced. A
    /// <c>DbContext</c> that can't be fenced, such as an in-memory context, runs without fencing.
    /// </summary>
    /// <param name="services">
    /// The service collection, after the application has added its services. With a <c>WebApplicationFactory</c>, use
    /// <c>ConfigureTestServices</c>.
    /// </param>
    /// <param name="locks">
    /// The provider to register, which the test must dispose. If null, a provider is created with the registered
    /// <see cref="TimeProvider"/>, if any. You can resolve it as <see cref="TestLocks"/>.
    /// </param>
    /// <remarks>
    /// Tests with fake clocks can share a fenced database. In an application with a fence, the instances that <c>AddTestLocking</c> creates
    /// share one token sequence if their clocks started at the same time.
    /// </remarks>
    public static IServiceCollection AddTestLocking(this IServiceCollection services, TestLocks? locks = null)
    {
        ArgumentNullException.ThrowIfNull(services);

        // Add the services that every provider registers, in case the test registers no other provider. The locks and the response store
        // are replaced below.
        services.AddInMemoryLocking();
        AttributeGuards.AddForTest(services);
        services.TryAddSingleton(new TestHost());
        services.RemoveAll<ILockProvider>();
        services.RemoveAll<ILockAdministration>();

        // Replace the delegate that finds the provider's response store, rather than IAnswerStore, so that the application's store is still used.
        services.AddSingleton<ResponseStoreFactory>(static provider => provider.GetRequiredService<TestLocks>().Answers);

        // Register the test's provider as an instance, because the container would dispose it if a factory returned it.
        if (locks is not null)
        {
            return services
                .AddSingleton(locks)
                .AddSingleton<ILockProvider>(locks)
                .AddSingleton(locks.Administration);
        }

        return services
            .AddSingleton(provider => TestLocks.Create(provider))
            .AddSingleton<ILockProvider>(provider => provider.GetRequiredService<TestLocks>())
            .AddSingleton(provider => provider.GetRequiredService<TestLocks>().Administration);
    }

    /// <summary>Registers a <see cref="TestLocks"/> as a keyed service. Each key has separate locks. See <see cref="AddTestLocking"/>.</summary>
    /// <param name="services">The service collection, after the application has added its services.</param>
    /// <param name="key">The service key.</param>
    /// <param name="locks">
    /// The provider to register. If null, a provider is created, which you can resolve as the keyed service <see cref="TestLocks"/>.
    /// </param>
    public static IServiceCollection AddKeyedTestLocking(this IServiceCollection services, object key, TestLocks? locks = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(key);
        services.RemoveAllKeyed<ILockProvider>(key);
        services.RemoveAllKeyed<ILockAdministration>(key);
        if (locks is not null)
        {
            return services
                .AddKeyedSingleton(key, locks)
                .AddKeyedSingleton<ILockProvider>(key, locks)
                .AddKeyedSingleton(key, locks.Administration);
        }

        return services
            .AddKeyedSingleton(key, (provider, _) => TestLocks.Create(provider))
            .AddKeyedSingleton<ILockProvider>(key, (provider, _) => provider.GetRequiredKeyedService<TestLocks>(key))
            .AddKeyedSingleton(key, (provider, _) => provider.GetRequiredKeyedService<TestLocks>(key).Administration);
    }
}
