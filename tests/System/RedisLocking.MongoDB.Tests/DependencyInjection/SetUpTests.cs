using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.MongoDB.Tests.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.DependencyInjection;

public sealed class SetUpTests(MongoFixture mongo)
{
    [Fact]
    public async Task MongoDB_response_store_is_used_in_any_registration_order()
    {
        var database = mongo.NewDatabase();
        await using var fencingFirst = new ServiceCollection().AddMongoFencing(_ => database).AddInMemoryLocking().BuildServiceProvider();
        await using var fencingLast = new ServiceCollection().AddInMemoryLocking().AddMongoFencing().AddSingleton(database).BuildServiceProvider();

        fencingFirst.GetRequiredService<IAnswerStore>().ShouldBeSameAs(fencingFirst.GetRequiredService<MongoAnswerStore>());
        fencingLast.GetRequiredService<IAnswerStore>().ShouldBeSameAs(fencingLast.GetRequiredService<MongoAnswerStore>());
    }

    [Fact]
    public async Task Concurrent_startups_create_the_collections_with_their_TTL_indexes()
    {
        var database = mongo.NewDatabase();

        await Task.WhenAll(StartAsync(database), StartAsync(database));

        var nameCursor = await database.ListCollectionNamesAsync();
        var names = await nameCursor.ToListAsync();
        names.ShouldBe(["lock_fence", "lock_fence.transactions", "idempotent_answers", "idempotent_answers.transactions"], ignoreOrder: true);
        foreach (var name in names)
        {
            var indexCursor = await database.GetCollection<BsonDocument>(name).Indexes.ListAsync();
            var indexes = await indexCursor.ToListAsync();
            indexes.ShouldContain(index => index.Contains("expireAfterSeconds"));
        }
    }

    [Fact]
    public async Task Startup_fails_until_a_database_is_registered_or_specified()
    {
        (await StartAsync(database: null).ShouldThrowAsync<InvalidOperationException>()).Message.ShouldContain("found no IMongoDatabase");

        await StartAsync(database: null, services => services.AddSingleton(mongo.NewDatabase())).ShouldNotThrowAsync();
        await StartAsync(mongo.NewDatabase()).ShouldNotThrowAsync();
    }

    [Fact]
    public async Task Startup_fails_on_a_server_without_transactions()
    {
        var database = mongo.NewDatabase(mongo.ConnectToStandalone());

        var error = await StartAsync(database).ShouldThrowAsync<InvalidOperationException>();

        error.Message.ShouldContain("--replSet");
    }

    // The driver allows a transaction to start until it has discovered that the server is standalone.
    [Fact]
    public async Task Guard_on_a_server_without_transactions_reports_the_remedy_and_writes_nothing()
    {
        await using var network = TcpProxy.Start(mongo.StandalonePort);

        // Delay the server's replies, so that the transaction starts before the discovery.
        network.HoldReplies();
        var client = mongo.ConnectToStandalone(settings => settings.Server = new MongoServerAddress("127.0.0.1", network.Port));
        var shop = new Shop(mongo.NewDatabase(client));
        using var session = await shop.BeginAsync();
        network.PassReplies();

        (await shop.Fence.GuardAsync(session, new TestLease(Shop.Order, 5)).ShouldThrowAsync<InvalidOperationException>()).Message.ShouldContain("--replSet");

        await shop.RecordAsync(session, 5).ShouldThrowAsync<Exception>();
        (await shop.ReadTokensAsync()).ShouldBeEmpty();
    }

    private static async Task StartAsync(IMongoDatabase? database, Action<IServiceCollection>? register = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddMongoFencing(database is null ? null : _ => database);
        register?.Invoke(builder.Services);
        using var host = builder.Build();
        await host.StartAsync();
        await host.StopAsync();
    }
}
