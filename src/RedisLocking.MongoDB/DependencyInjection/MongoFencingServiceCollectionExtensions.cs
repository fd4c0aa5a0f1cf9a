using Microsoft.Extensions.DependencyInjection.Extensions;
using MongoDB.Driver;
using RedisLocking;
using RedisLocking.Mongo;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the fence and the answer store for MongoDB.</summary>
public static class MongoFencingServiceCollectionExtensions
{
    /// <summary>
    /// Registers a <see cref="MongoFence"/> and a <see cref="MongoAnswerStore"/>, unless the application has registered its own. The store becomes
    /// the <see cref="IAnswerStore"/>. The start of the host creates their collections, and fails if the server has no transactions.
    /// </summary>
    /// <param name="services">The services to add to.</param>
    /// <param name="database">Returns the application's database. Null uses the registered <see cref="IMongoDatabase"/>.</param>
    /// <returns><paramref name="services"/>.</returns>
    public static IServiceCollection AddMongoFencing(this IServiceCollection services, Func<IServiceProvider, IMongoDatabase>? database = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        database ??= static provider => provider.GetService<IMongoDatabase>() ?? throw new InvalidOperationException(
            $"{nameof(AddMongoFencing)} found no {nameof(IMongoDatabase)}. Register one as a singleton, or name it: {nameof(AddMongoFencing)}(provider => client.GetDatabase(\"shop\")).");
        services.TryAddSingleton(provider => new MongoFence(database(provider)));
        services.TryAddSingleton(provider => new MongoAnswerStore(database(provider)));
        services.AddSingleton<IAnswerStore>(static provider => provider.GetRequiredService<MongoAnswerStore>());
        return services.AddHostedService<CollectionSetUp>();
    }
}
