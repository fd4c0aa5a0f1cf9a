using Microsoft.Extensions.DependencyInjection.Extensions;
using MongoDB.Driver;
using RedisLocking;
using RedisLocking.Mongo;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides an extension method that registers the fence and the idempotency store for MongoDB.</summary>
public static class MongoFencingServiceCollectionExtensions
{
    /// <summary>
    /// Registers a <see cref="MongoFence"/> and a <see cref="MongoAnswerStore"/>, unless the application has already registered them. The store is also
    /// registered as the <see cref="IAnswerStore"/>. Their collections are created at startup, and the application fails to start if the MongoDB server
    /// doesn't support transactions.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="database">A function that returns the application's database, or null to use the registered <see cref="IMongoDatabase"/>.</param>
    /// <returns><paramref name="services"/>.</returns>
    public static IServiceCollection AddMongoFencing(this IServiceCollection services, Func<IServiceProvider, IMongoDatabase>? database = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        database ??= static provider => provider.GetService<IMongoDatabase>() ?? throw new InvalidOperationException(
            $"{nameof(AddMongoFencing)} found no {nameof(IMongoDatabase)}. Register one as a singleton, "
            + $"or specify it: {nameof(AddMongoFencing)}(provider => client.GetDatabase(\"shop\")).");
        services.TryAddSingleton(provider => new MongoFence(database(provider)));
        services.TryAddSingleton(provider => new MongoAnswerStore(database(provider)));
        services.AddSingleton<IAnswerStore>(static provider => provider.GetRequiredService<MongoAnswerStore>());
        return services.AddHostedService<CollectionSetUp>();
    }
}
