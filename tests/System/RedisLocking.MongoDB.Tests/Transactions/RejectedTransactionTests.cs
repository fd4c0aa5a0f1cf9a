using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.Transactions;

/// <summary>Verifies that after a failed guard, the session commits nothing, even if the application swallows the exception.</summary>
public sealed class RejectedTransactionTests(MongoFixture mongo)
{
    public static TheoryData<string, bool> Failures =>
        new MatrixTheoryData<string, bool>(["rejected", "lost", "canceled", "response rejected", "other client"], [false, true]);

    [Theory]
    [MemberData(nameof(Failures))]
    public async Task Writes_and_the_commit_fail_after_a_failed_guard(string failure, bool hasWrittenBefore)
    {
        var shop = await CreateShopAsync();
        using var session = await shop.BeginAsync();
        if (hasWrittenBefore)
            await shop.RecordAsync(session, 1);

        await AssertGuardFailsAsync(shop, session, failure);

        // Every later write fails, and not only the first.
        await shop.RecordAsync(session, 2).ShouldThrowAsync<MongoException>();
        await shop.RecordAsync(session, 3).ShouldThrowAsync<MongoException>();
        await session.CommitTransactionAsync().ShouldThrowAsync<MongoException>();
        (await shop.ReadTokensAsync()).ShouldBe([6]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task WithTransaction_does_not_retry_a_rejected_transaction_and_the_session_can_be_reused(bool writesAfterwards)
    {
        var shop = await CreateShopAsync();
        using var session = await mongo.Client.StartSessionAsync();
        var attempts = 0;

        await session.WithTransactionAsync(async (open, _) =>
        {
            attempts++;
            attempts.ShouldBe(1);
            await shop.RecordAsync(open, 1);
            await AssertGuardFailsAsync(shop, open, "rejected");
            if (writesAfterwards)
                await shop.RecordAsync(open, 2);
            return true;
        }).ShouldThrowAsync<MongoCommandException>();

        session.StartTransaction();
        await shop.RecordAsync(session, 7);
        await session.CommitTransactionAsync();
        (await shop.ReadTokensAsync()).ShouldBe([6, 7]);
    }

    [Fact]
    public async Task Guard_that_never_reached_the_server_also_fails_the_transaction()
    {
        var direct = await CreateShopAsync();
        await using var network = TcpProxy.Start(mongo.ReplicaSetPort);
        await network.RefuseConnectionsAsync();
        var shop = direct.WithClient(mongo.Connect(configure: settings =>
        {
            settings.Server = new MongoServerAddress("127.0.0.1", network.Port);
            settings.ServerSelectionTimeout = TimeSpan.FromMilliseconds(200);
        }));
        using var session = await shop.BeginAsync();

        await shop.Fence.GuardAsync(session, new TestLease(Shop.Order, 5)).ShouldThrowAsync<TimeoutException>();
        network.AcceptConnections();

        // The client needs some time to rediscover the server.
        await Eventually.BecomesTrueAsync(
            async () => await Record.ExceptionAsync(() => shop.RecordAsync(session, 5)) is MongoCommandException, "the server rejects the write");
        await session.CommitTransactionAsync().ShouldThrowAsync<Exception>();
        (await direct.ReadTokensAsync()).ShouldBe([6]);
    }

    // Creates a shop whose fence and response store have already recorded token 6, so token 5 is rejected.
    private async Task<Shop> CreateShopAsync()
    {
        var shop = await Shop.CreateAsync(mongo);
        await shop.WriteAsync(new TestLease(Shop.Order, 6));
        await shop.ResponseStore.BeginAsync(Shop.Order, new(6), new byte[] { 1 }, TimeSpan.FromDays(1));
        return shop;
    }

    private Task AssertGuardFailsAsync(Shop shop, IClientSessionHandle session, string failure) => failure switch
    {
        "rejected" => shop.Fence.GuardAsync(session, new TestLease(Shop.Order, 5)).ShouldThrowAsync<LockLostException>(),
        "lost" => shop.Fence.GuardAsync(session, new TestLease(Shop.Order, 7) { IsLost = true }).ShouldThrowAsync<LockLostException>(),
        "canceled" => Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => shop.Fence.GuardAsync(session, new TestLease(Shop.Order, 7), new CancellationToken(canceled: true))),
        "response rejected" => shop.ResponseStore.KeepAsync(session, new(Shop.Order, new(5), new byte[] { 1 }, new byte[] { 2 }, TimeSpan.FromDays(1)))
            .ShouldThrowAsync<LockLostException>(),
        _ => shop.WithClient(mongo.Connect()).Fence.GuardAsync(session, new TestLease(Shop.Order, 7)).ShouldThrowAsync<ArgumentException>(),
    };
}
