using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.Transactions;

/// <summary>Represents a database with a fence and a response store. Each transaction records the token under which it writes.</summary>
internal sealed class Shop(IMongoDatabase database)
{
    public static readonly LockName Order = "order:42";

    public IMongoDatabase Database => database;

    public MongoFence Fence { get; } = new(database);

    public MongoAnswerStore ResponseStore { get; } = new(database);

    public IMongoCollection<BsonDocument> Writes { get; } = database.GetCollection<BsonDocument>("writes");

    public static async Task<Shop> CreateAsync(MongoFixture mongo)
    {
        var shop = new Shop(mongo.NewDatabase());
        await Task.WhenAll(shop.Fence.EnsureCollectionsAsync(), shop.ResponseStore.EnsureCollectionsAsync(), shop.Database.CreateCollectionAsync("writes"));
        return shop;
    }

    /// <summary>Returns the same database, accessed through another client.</summary>
    public Shop WithClient(IMongoClient client) => new(client.GetDatabase(database.DatabaseNamespace.DatabaseName));

    public async Task<IClientSessionHandle> BeginAsync()
    {
        var session = await database.Client.StartSessionAsync();
        session.StartTransaction();
        return session;
    }

    /// <summary>Guards and writes, and leaves the transaction open.</summary>
    public async Task<IClientSessionHandle> BeginAsync(ILockLease lease)
    {
        var session = await BeginAsync();
        await Fence.GuardAsync(session, lease);
        await RecordAsync(session, lease.FencingToken.Value);
        return session;
    }

    public async Task InTransactionAsync(Func<IClientSessionHandle, Task> work)
    {
        using var session = await database.Client.StartSessionAsync();
        await session.WithTransactionAsync(async (open, _) =>
        {
            await work(open);
            return true;
        }).WithTestTimeout();
    }

    public Task WriteAsync(ILockLease lease) => InTransactionAsync(async session =>
    {
        await Fence.GuardAsync(session, lease);
        await RecordAsync(session, lease.FencingToken.Value);
    });

    public Task RecordAsync(IClientSessionHandle session, long token) => Writes.InsertOneAsync(session, new BsonDocument("token", token));

    public async Task<long[]> ReadTokensAsync()
    {
        var writes = await Writes.Find("{}").ToListAsync();
        return [.. writes.Select(write => write["token"].AsInt64).Order()];
    }
}
