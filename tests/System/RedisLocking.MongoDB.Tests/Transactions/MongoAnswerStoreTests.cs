using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.Transactions;

/// <summary>Verifies that a response and its data are committed atomically, and that the newest request takes precedence.</summary>
public sealed class MongoAnswerStoreTests(MongoFixture mongo)
{
    private static readonly LockName Name = "$idempotency:a";
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1, 0, 255], OtherRequest = [1, 0, 254], Answer = [0, 128, 255];

    [Fact]
    public async Task An_answer_is_committed_with_its_data()
    {
        var shop = await Shop.CreateAsync(mongo);
        (await shop.Answers.FindAsync(Name)).ShouldBeNull();
        ShouldBe(await shop.Answers.BeginAsync(Name, new(5), Request, Day), 5, Request, answer: null);

        using (var abandoned = await shop.BeginAsync())
            await WriteAsync(shop, abandoned, 5);
        ShouldBe(await shop.Answers.FindAsync(Name), 5, Request, answer: null);

        await shop.InTransactionAsync(session => WriteAsync(shop, session, 5));
        ShouldBe(await shop.Answers.BeginAsync(Name, new(6), Request, Day), 5, Request, Answer);
        ShouldBe(await shop.Answers.BeginAsync(Name, new(7), OtherRequest, Day), 5, Request, Answer);
        (await shop.TokensAsync()).ShouldBe([5]);
    }

    [Fact]
    public async Task Only_the_same_request_with_a_later_token_takes_a_record_over()
    {
        var answers = (await Shop.CreateAsync(mongo)).Answers;
        await answers.BeginAsync(Name, new(5), Request, Day);

        ShouldBe(await answers.BeginAsync(Name, new(4), Request, Day), 5, Request, answer: null);
        ShouldBe(await answers.BeginAsync(Name, new(6), OtherRequest, Day), 5, Request, answer: null);
        ShouldBe(await answers.BeginAsync(Name, new(7), Request, Day), 7, Request, answer: null);
        (await answers.KeepAsync(new(Name, new(5), Request, Answer, Day))).ShouldBeFalse();
        (await answers.KeepAsync(new(Name, new(7), Request, Array.Empty<byte>(), Day))).ShouldBeTrue();
        ShouldBe(await answers.BeginAsync(Name, new(8), Request, Day), 7, Request, []);
    }

    [Fact]
    public async Task A_request_commits_nothing_if_the_next_one_begins_during_its_transaction()
    {
        var shop = await Shop.CreateAsync(mongo);
        await shop.Answers.BeginAsync(Name, new(5), Request, Day);

        var refused = shop.InTransactionAsync(async session =>
        {
            await shop.RecordAsync(session, 5);
            await shop.Answers.BeginAsync(Name, new(6), Request, Day);
            await WriteAsync(shop, session, 5);
        });

        (await refused.ShouldThrowAsync<LockLostException>()).Message.ShouldContain("'idempotent_answers'");
        (await shop.TokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Of_requests_that_begin_at_once_the_latest_has_the_record()
    {
        var answers = (await Shop.CreateAsync(mongo)).Answers;

        await Task.WhenAll(Enumerable.Range(1, 8).Select(token => answers.BeginAsync(Name, new(token), Request, Day).AsTask()));

        ShouldBe(await answers.FindAsync(Name), 8, Request, answer: null);
    }

    [Fact]
    public async Task A_record_ends_in_time_and_its_index_removes_it()
    {
        var database = mongo.NewDatabase();
        var (answers, records) = (new MongoAnswerStore(database, "answers"), database.GetCollection<BsonDocument>("answers"));
        await answers.KeepAsync(new(Name, new(5), Request, Answer, TimeSpan.FromMilliseconds(1)));

        await Eventually.BecomesTrueAsync(async () => await answers.FindAsync(Name) is null, "the record has expired");
        ShouldBe(await answers.BeginAsync(Name, new(6), OtherRequest, TimeSpan.FromMilliseconds(1)), 6, OtherRequest, answer: null);
        await answers.BeginAsync("lasting", new(6), Request, Day);
        await answers.EnsureCollectionsAsync();

        await Eventually.BecomesTrueAsync(async () => await records.CountDocumentsAsync("{}") == 1, "the index has removed one record");
        (await answers.FindAsync("lasting")).ShouldNotBeNull();
    }

    [Fact]
    public async Task A_server_that_does_not_answer_is_unavailable()
    {
        await using var network = TcpProxy.Start(mongo.ReplicaSetPort);
        await network.RefuseConnectionsAsync();
        var answers = new MongoAnswerStore(mongo.NewDatabase(mongo.Connect(configure: settings =>
            (settings.Server, settings.ServerSelectionTimeout) = (new MongoServerAddress("127.0.0.1", network.Port), TimeSpan.FromMilliseconds(100)))));

        await answers.FindAsync(Name).AsTask().ShouldThrowAsync<LockUnavailableException>();
        await answers.BeginAsync(Name, new(5), Request, Day).AsTask().ShouldThrowAsync<LockUnavailableException>();
        await answers.KeepAsync(new(Name, new(5), Request, Answer, Day)).AsTask().ShouldThrowAsync<LockUnavailableException>();
    }

    private static async Task WriteAsync(Shop shop, IClientSessionHandle session, long token)
    {
        await shop.RecordAsync(session, token);
        await shop.Answers.KeepAsync(session, new(Name, new(token), Request, Answer, Day));
    }

    private static void ShouldBe(AnswerRecord? record, long token, byte[] request, byte[]? answer)
    {
        (record.ShouldNotBeNull().Token.Value, record.IsOf(request)).ShouldBe((token, true));
        (record.Answer?.ToArray()).ShouldBe(answer);
    }
}
