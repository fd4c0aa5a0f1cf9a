using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.Testing;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Replaces the application's locks by those of a test.</summary>
public static class TestLockingServiceCollectionExtensions
{
    /// <summary>
    /// Registers a <see cref="TestLocks"/> as <see cref="ILockProvider"/>, and its administration as
    /// <see cref="ILockAdministration"/>. They replace all registrations without a service key. The application under
    /// test can call <c>AddRedisLocks</c> as usual, and needs neither Redis nor its connection string. An <see cref="IAnswerStore"/> that
    /// the application registers itself stays. A <c>DbContext</c> that cannot be fenced, such as one in memory, runs without its fence.
    /// </summary>
    /// <param name="services">
    /// The services, after the application has added its own: use <c>ConfigureTestServices</c> of a
    /// <c>WebApplicationFactory</c>.
    /// </param>
    /// <param name="locks">
    /// The locks. The test must dispose them. Null creates them, with the registered <see cref="TimeProvider"/> if there
    /// is one. Get them as the service <see cref="TestLocks"/>.
    /// </param>
    public static IServiceCollection AddTestLocking(this IServiceCollection services, TestLocks? locks = null)
    {
        ArgumentNullException.ThrowIfNull(services);

        // Adds what comes with every provider, for a test that registers no other. Its locks and its answers are replaced.
        services.AddInMemoryLocking();
        services.TryAddSingleton(new TestHost());
        services.RemoveAll<ILockProvider>();
        services.RemoveAll<ILockAdministration>();
        services.AddSingleton<Func<IServiceProvider, IAnswerStore>>(static provider => provider.GetRequiredService<TestLocks>().Answers);

        // A container disposes objects that its factories created, but not objects that were passed to it.
        return locks is not null
            ? services.AddSingleton(locks).AddSingleton<ILockProvider>(locks).AddSingleton(locks.Administration)
            : services
                .AddSingleton(provider => TestLocks.For(provider))
                .AddSingleton<ILockProvider>(provider => provider.GetRequiredService<TestLocks>())
                .AddSingleton(provider => provider.GetRequiredService<TestLocks>().Administration);
    }

    /// <summary>Same as <see cref="AddTestLocking"/>, but for a service key. Each key has its own locks.</summary>
    /// <param name="services">The services, after the application has added its own.</param>
    /// <param name="key">The service key.</param>
    /// <param name="locks">The locks. Null creates them. Get them as the keyed service <see cref="TestLocks"/>.</param>
    public static IServiceCollection AddKeyedTestLocking(this IServiceCollection services, object key, TestLocks? locks = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(key);
        services.RemoveAllKeyed<ILockProvider>(key);
        services.RemoveAllKeyed<ILockAdministration>(key);
        return locks is not null
            ? services.AddKeyedSingleton(key, locks).AddKeyedSingleton<ILockProvider>(key, locks).AddKeyedSingleton(key, locks.Administration)
            : services
                .AddKeyedSingleton(key, (provider, _) => TestLocks.For(provider))
                .AddKeyedSingleton<ILockProvider>(key, (provider, _) => provider.GetRequiredKeyedService<TestLocks>(key))
                .AddKeyedSingleton(key, (provider, _) => provider.GetRequiredKeyedService<TestLocks>(key).Administration);
    }
}
