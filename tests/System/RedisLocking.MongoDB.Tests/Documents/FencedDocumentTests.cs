using MongoDB.Bson;
using MongoDB.Bson.Serialization.Attributes;
using MongoDB.Driver;
using MongoDB.Driver.Core.Events;
using RedisLocking.MongoDB.Tests.Servers;

namespace RedisLocking.MongoDB.Tests.Documents;

/// <summary>Verifies that a single document rejects previous holders, on a MongoDB server without transactions.</summary>
public sealed class FencedDocumentTests(MongoFixture mongo)
{
    private static readonly LockName Lock = "product:$1.5";
    private static readonly UpdateOptions Upsert = new() { IsUpsert = true };
    private static readonly UpdateDefinition<Product> Sell = Builders<Product>.Update.Inc(product => product.Stock, -1);

    private readonly IMongoCollection<Product> _products = mongo.NewDatabase(mongo.ConnectToStandalone()).GetCollection<Product>("products");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Document_accepts_a_lease_until_a_newer_one_writes_and_rejects_a_duplicate_token(bool isUpsert)
    {
        await _products.InsertOneAsync(new Product(1, 10));
        var first = new TestLease(Lock, 5);
        var options = isUpsert ? Upsert : null;

        // A lease can write repeatedly, and a newer lease can write after it.
        await SellAsync(first, options);
        await SellAsync(first, options);
        (await SellAsync(new TestLease(Lock, 6), options)).MatchedCount.ShouldBe(1);

        // The older lease, another lease with the same token, and a lease that is known to be lost are all rejected.
        (await SellAsync(first, options).ShouldThrowAsync<LockLostException>()).Message.ShouldContain("'products'");
        await SellAsync(new TestLease(Lock, 6), options).ShouldThrowAsync<LockLostException>();
        await SellAsync(new TestLease(Lock, 7) { IsLost = true }, options).ShouldThrowAsync<LockLostException>();
        (await ReadAllAsync()).ShouldBe([new Product(1, 7)]);
    }

    [Fact]
    public async Task Missing_match_is_not_a_rejection_and_does_not_hide_one()
    {
        var earlier = new TestLease(Lock, 5);
        var later = new TestLease(Lock, 6);

        // The document doesn't exist yet.
        (await SellAsync(later)).MatchedCount.ShouldBe(0);
        (await _products.FindFencedAsync(later, product => product.Id == 1)).ShouldBeNull();

        // Sell the only item, so that the condition on the stock no longer matches.
        await _products.InsertOneAsync(new Product(1, 1));
        await SellAsync(later);

        (await _products.UpdateFencedAsync(later, product => product.Id == 1 && product.Stock > 0, Sell)).MatchedCount.ShouldBe(0);
        await _products.UpdateFencedAsync(earlier, product => product.Id == 1 && product.Stock > 0, Sell).ShouldThrowAsync<LockLostException>();

        // An upsert without a match attempts an insert, which fails because the ID exists.
        await _products.UpdateFencedAsync(later, product => product.Id == 1 && product.Stock > 0, Sell, Upsert).ShouldThrowAsync<MongoWriteException>();
    }

    [Fact]
    public async Task Previous_holder_cannot_write_after_a_fenced_read()
    {
        await _products.InsertOneAsync(new Product(1, 10));
        var earlier = new TestLease(Lock, 5);

        (await _products.FindFencedAsync(new TestLease(Lock, 6), product => product.Id == 1)).ShouldBe(new Product(1, 10));

        await SellAsync(earlier).ShouldThrowAsync<LockLostException>();
        await _products.FindFencedAsync(earlier, product => product.Id == 1).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Concurrent_upserts_create_one_document_with_the_write_of_the_newest_holder()
    {
        Task SetStockToTokenAsync(int token) => _products.UpdateFencedAsync(
            new TestLease(Lock, token), product => product.Id == 1, Builders<Product>.Update.Set(product => product.Stock, token), Upsert);

        var failures = await Task.WhenAll(Enumerable.Range(1, 8).Select(token => Record.ExceptionAsync(() => SetStockToTokenAsync(token)).AsTask()));

        failures.ShouldAllBe(failure => failure == null || failure is LockLostException);
        (await ReadAllAsync()).ShouldBe([new Product(1, 8)]);
    }

    [Fact]
    public async Task Document_stores_a_separate_token_for_each_lock()
    {
        await _products.InsertOneAsync(new Product(1, 10));
        await SellAsync(new TestLease("a", 100));
        await SellAsync(new TestLease("A", 6));

        var both = new TestLease("both", 101) { Parts = [new TestLease("a", 101), new TestLease("A", 5)] };
        (await SellAsync(both).ShouldThrowAsync<LockLostException>()).Message.ShouldContain("lock 'A'");
        await SellAsync(new TestLease("a", 99)).ShouldThrowAsync<LockLostException>();
        await SellAsync(new TestLease("both", 102) { Parts = [new TestLease("a", 102), new TestLease("A", 7)] });
        await SellAsync(new TestLease("a", 101)).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Pipeline_update_is_fenced_and_the_original_update_is_not_modified()
    {
        await _products.InsertOneAsync(new Product(1, 10));
        var restock = BsonDocument.Parse("{ $set: { Stock: 20 } }");
        var doubleStock = Builders<Product>.Update.Pipeline(new[] { BsonDocument.Parse("{ $set: { Stock: { $multiply: ['$Stock', 2] } } }") });

        await _products.UpdateFencedAsync(new TestLease(Lock, 5), "{ _id: 1 }", restock);
        await _products.UpdateFencedAsync(new TestLease(Lock, 7, "$id"), "{ _id: 1 }", doubleStock);

        await SellAsync(new TestLease(Lock, 6)).ShouldThrowAsync<LockLostException>();
        (await SellAsync(new TestLease(Lock, 7, "$id"))).MatchedCount.ShouldBe(1);

        // The stock was set to 20, doubled, and then decremented once.
        (await ReadAllAsync()).ShouldBe([new Product(1, 39)]);
        restock.ShouldBe(BsonDocument.Parse("{ $set: { Stock: 20 } }"));
    }

    [Fact]
    public async Task Writes_wait_for_a_majority_regardless_of_the_client_settings()
    {
        var concerns = new List<string?>();
        var client = mongo.Connect(configure: settings =>
        {
            settings.WriteConcern = WriteConcern.Unacknowledged;
            settings.ClusterConfigurator = cluster => cluster.Subscribe<CommandStartedEvent>(started =>
            {
                if (started.CommandName is "update" or "findAndModify")
                    concerns.Add(started.Command["writeConcern"]["w"].ToString());
            });
        });
        var database = mongo.NewDatabase(client);

        await database.GetCollection<Product>("products").UpdateFencedAsync(new TestLease(Lock, 5), product => product.Id == 1, Sell, Upsert);
        await database.GetCollection<Product>("products").FindFencedAsync(new TestLease(Lock, 6), product => product.Id == 1);
        await new MongoAnswerStore(database).BeginAsync(Lock, new(5), new byte[] { 1 }, TimeSpan.FromDays(1));

        concerns.ShouldBe(["majority", "majority", "majority"]);
    }

    private Task<UpdateResult> SellAsync(ILockLease lease, UpdateOptions? options = null) =>
        _products.UpdateFencedAsync(lease, product => product.Id == 1, Sell, options);

    private Task<List<Product>> ReadAllAsync() => _products.Find("{}").ToListAsync();

    [BsonIgnoreExtraElements]
    private sealed record Product(int Id, int Stock);
}
