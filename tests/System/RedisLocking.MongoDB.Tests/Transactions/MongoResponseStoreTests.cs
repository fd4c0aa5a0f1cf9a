using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.Transactions;

/// <summary>Verifies that a response and its data are committed atomically, and that the newest request takes precedence.</summary>
public sealed class MongoResponseStoreTests(MongoFixture mongo)
{
    private static readonly LockName Name = "$idempotency:a";
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1, 0, 255];
    private static readonly byte[] OtherRequest = [1, 0, 254];
    private static readonly byte[] Response = [0, 128, 255];

    [Fact]
    public async Task Response_is_committed_together_with_its_data()
    {
        var shop = await Shop.CreateAsync(mongo);
        (await shop.ResponseStore.FindAsync(Name)).ShouldBeNull();
        AssertRecord(await shop.ResponseStore.BeginAsync(Name, new(5), Request, Day), 5, Request, response: null);

        using (var abandoned = await shop.BeginAsync())
            await WriteAsync(shop, abandoned, 5);
        AssertRecord(await shop.ResponseStore.FindAsync(Name), 5, Request, response: null);

        await shop.InTransactionAsync(session => WriteAsync(shop, session, 5));
        AssertRecord(await shop.ResponseStore.BeginAsync(Name, new(6), Request, Day), 5, Request, Response);
        AssertRecord(await shop.ResponseStore.BeginAsync(Name, new(7), OtherRequest, Day), 5, Request, Response);
        (await shop.ReadTokensAsync()).ShouldBe([5]);
    }

    [Fact]
    public async Task Pending_record_is_taken_over_only_by_the_same_request_with_a_newer_token()
    {
        var store = (await Shop.CreateAsync(mongo)).ResponseStore;
        await store.BeginAsync(Name, new(5), Request, Day);

        AssertRecord(await store.BeginAsync(Name, new(4), Request, Day), 5, Request, response: null);
        AssertRecord(await store.BeginAsync(Name, new(6), OtherRequest, Day), 5, Request, response: null);
        AssertRecord(await store.BeginAsync(Name, new(7), Request, Day), 7, Request, response: null);
        (await store.KeepAsync(new(Name, new(5), Request, Response, Day))).ShouldBeFalse();
        (await store.KeepAsync(new(Name, new(7), Request, Array.Empty<byte>(), Day))).ShouldBeTrue();
        AssertRecord(await store.BeginAsync(Name, new(8), Request, Day), 7, Request, []);
    }

    [Fact]
    public async Task Request_commits_nothing_if_the_next_one_starts_during_its_transaction()
    {
        var shop = await Shop.CreateAsync(mongo);
        await shop.ResponseStore.BeginAsync(Name, new(5), Request, Day);

        var rejected = shop.InTransactionAsync(async session =>
        {
            await shop.RecordAsync(session, 5);
            await shop.ResponseStore.BeginAsync(Name, new(6), Request, Day);
            await WriteAsync(shop, session, 5);
        });

        (await rejected.ShouldThrowAsync<LockLostException>()).Message.ShouldContain("'idempotent_answers'");
        (await shop.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Newest_of_multiple_concurrent_requests_owns_the_record()
    {
        var store = (await Shop.CreateAsync(mongo)).ResponseStore;

        await Task.WhenAll(Enumerable.Range(1, 8).Select(token => store.BeginAsync(Name, new(token), Request, Day).AsTask()));

        AssertRecord(await store.FindAsync(Name), 8, Request, response: null);
    }

    [Fact]
    public async Task Record_expires_and_its_TTL_index_removes_it()
    {
        var database = mongo.NewDatabase();
        var store = new MongoAnswerStore(database, "responses");
        var records = database.GetCollection<BsonDocument>("responses");
        await store.KeepAsync(new(Name, new(5), Request, Response, TimeSpan.FromMilliseconds(1)));

        await Eventually.BecomesTrueAsync(async () => await store.FindAsync(Name) is null, "the record has expired");
        AssertRecord(await store.BeginAsync(Name, new(6), OtherRequest, TimeSpan.FromMilliseconds(1)), 6, OtherRequest, response: null);
        await store.BeginAsync("lasting", new(6), Request, Day);
        await store.EnsureCollectionsAsync();

        await Eventually.BecomesTrueAsync(async () => await records.CountDocumentsAsync("{}") == 1, "the index has removed one record");
        (await store.FindAsync("lasting")).ShouldNotBeNull();
    }

    [Fact]
    public async Task Response_store_reports_an_unreachable_server_as_unavailable()
    {
        await using var network = TcpProxy.Start(mongo.ReplicaSetPort);
        await network.RefuseConnectionsAsync();
        var client = mongo.Connect(configure: settings =>
        {
            settings.Server = new MongoServerAddress("127.0.0.1", network.Port);
            settings.ServerSelectionTimeout = TimeSpan.FromMilliseconds(100);
        });
        var store = new MongoAnswerStore(mongo.NewDatabase(client));

        await store.FindAsync(Name).AsTask().ShouldThrowAsync<LockUnavailableException>();
        await store.BeginAsync(Name, new(5), Request, Day).AsTask().ShouldThrowAsync<LockUnavailableException>();
        await store.KeepAsync(new(Name, new(5), Request, Response, Day)).AsTask().ShouldThrowAsync<LockUnavailableException>();
    }

    private static async Task WriteAsync(Shop shop, IClientSessionHandle session, long token)
    {
        await shop.RecordAsync(session, token);
        await shop.ResponseStore.KeepAsync(session, new(Name, new(token), Request, Response, Day));
    }

    private static void AssertRecord(AnswerRecord? record, long token, byte[] request, byte[]? response)
    {
        record.ShouldNotBeNull();
        record.Token.Value.ShouldBe(token);
        record.IsOf(request).ShouldBeTrue();
        (record.Answer?.ToArray()).ShouldBe(response);
    }
}
