using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.Transactions;

/// <summary>Simulates a paused or crashed holder with an abandoned open transaction. The test server would leave it open for an hour.</summary>
public sealed class PausedHolderTests(MongoFixture mongo)
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1];
    private static readonly byte[] Response = [2];

    [Fact]
    public async Task Next_holder_aborts_the_open_transaction_of_a_paused_holder()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var paused = await shop.BeginAsync(new TestLease(Shop.Order, 5));
        var next = shop.WithClient(mongo.Connect());

        await next.Fence.EnsureCollectionsAsync().WithTestTimeout();
        await next.WriteAsync(new TestLease(Shop.Order, 6));

        await paused.CommitTransactionAsync().ShouldThrowAsync<MongoCommandException>();
        (await shop.ReadTokensAsync()).ShouldBe([6]);
    }

    [Fact]
    public async Task Duplicate_request_aborts_the_transaction_of_an_uncommitted_response()
    {
        var shop = await Shop.CreateAsync(mongo);
        await shop.ResponseStore.BeginAsync(Shop.Order, new(5), Request, Day);
        using var paused = await shop.BeginAsync();
        await shop.RecordAsync(paused, 5);
        await shop.ResponseStore.KeepAsync(paused, new(Shop.Order, new(5), Request, Response, Day));

        var record = await shop.WithClient(mongo.Connect()).ResponseStore.BeginAsync(Shop.Order, new(6), Request, Day).WithTestTimeout();

        record.Token.Value.ShouldBe(6);
        record.Answer.HasValue.ShouldBeFalse();
        await paused.CommitTransactionAsync().ShouldThrowAsync<MongoCommandException>();
        (await shop.ReadTokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Retries_of_an_older_holder_neither_abort_nor_hide_a_newer_holder()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var paused = await shop.BeginAsync(new TestLease(Shop.Order, 6));
        using var earlier = await mongo.Client.StartSessionAsync();
        for (var attempt = 0; attempt < 20; attempt++)
        {
            earlier.StartTransaction();
            await shop.Fence.GuardAsync(earlier, new TestLease(Shop.Order, 5)).ShouldThrowAsync<MongoCommandException>();
            await earlier.AbortTransactionAsync();
        }

        // The paused holder's transaction is still open, and the next holder can still find and abort it.
        await shop.RecordAsync(paused, 6);
        await shop.WriteAsync(new TestLease(Shop.Order, 7));

        (await shop.ReadTokensAsync()).ShouldBe([7]);
    }

    [Fact]
    public async Task Later_transaction_in_the_session_of_a_previous_holder_is_not_aborted()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var reused = await shop.BeginAsync(new TestLease(Shop.Order, 4));
        await reused.CommitTransactionAsync();

        // The session starts an unrelated transaction, without a guard.
        reused.StartTransaction();
        await shop.RecordAsync(reused, 100);
        using var paused = await shop.BeginAsync(new TestLease(Shop.Order, 5));

        // This holder aborts the transactions with older tokens, which must not include the unrelated one.
        await shop.WriteAsync(new TestLease(Shop.Order, 6));

        await reused.CommitTransactionAsync();
        (await shop.ReadTokensAsync()).ShouldBe([4, 6, 100]);
    }

    [Fact]
    public async Task Holder_with_another_database_user_waits_until_the_transaction_ends()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var paused = await shop.BeginAsync(new TestLease(Shop.Order, 5));

        // This database user doesn't have permission to abort another user's transaction.
        var other = shop.WithClient(mongo.Connect("other"));
        var next = new TestLease(Shop.Order, 6);

        using (var blocked = await other.BeginAsync())
            await other.Fence.GuardAsync(blocked, next).ShouldThrowAsync<MongoCommandException>();
        await paused.CommitTransactionAsync();
        await other.WriteAsync(next);

        (await shop.ReadTokensAsync()).ShouldBe([5, 6]);
    }
}
