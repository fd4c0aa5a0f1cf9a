using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.Transactions;

/// <summary>Simulates a paused or crashed holder with an abandoned open transaction. The test server would leave it open for an hour.</summary>
public sealed class PausedHolderTests(MongoFixture mongo)
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1], Answer = [2];

    [Fact]
    public async Task The_next_holder_aborts_the_open_transaction()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var paused = await shop.BeginAsync(new TestLease(Shop.Order, 5));
        var next = shop.Through(mongo.Connect());

        await next.Fence.EnsureCollectionsAsync().WithPatience();
        await next.WriteAsync(new TestLease(Shop.Order, 6));

        await paused.CommitTransactionAsync().ShouldThrowAsync<MongoCommandException>();
        (await shop.TokensAsync()).ShouldBe([6]);
    }

    [Fact]
    public async Task The_next_request_aborts_the_transaction_of_an_uncommitted_answer()
    {
        var shop = await Shop.CreateAsync(mongo);
        await shop.Answers.BeginAsync(Shop.Order, new(5), Request, Day);
        using var paused = await shop.BeginAsync();
        await shop.RecordAsync(paused, 5);
        await shop.Answers.KeepAsync(paused, new(Shop.Order, new(5), Request, Answer, Day));

        var record = await shop.Through(mongo.Connect()).Answers.BeginAsync(Shop.Order, new(6), Request, Day).WithPatience();

        (record.Token.Value, record.Answer.HasValue).ShouldBe((6, false));
        await paused.CommitTransactionAsync().ShouldThrowAsync<MongoCommandException>();
        (await shop.TokensAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task An_earlier_holder_neither_aborts_a_later_one_nor_hides_it_by_retrying()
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

        await shop.RecordAsync(paused, 6);
        await shop.WriteAsync(new TestLease(Shop.Order, 7));

        (await shop.TokensAsync()).ShouldBe([7]);
    }

    [Fact]
    public async Task A_later_transaction_of_a_former_holders_session_is_left_alone()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var reused = await shop.BeginAsync(new TestLease(Shop.Order, 4));
        await reused.CommitTransactionAsync();
        reused.StartTransaction();
        await shop.RecordAsync(reused, 100);
        using var paused = await shop.BeginAsync(new TestLease(Shop.Order, 5));

        await shop.WriteAsync(new TestLease(Shop.Order, 6));

        await reused.CommitTransactionAsync();
        (await shop.TokensAsync()).ShouldBe([4, 6, 100]);
    }

    [Fact]
    public async Task A_holder_with_another_database_user_waits_for_the_end_of_the_transaction()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var paused = await shop.BeginAsync(new TestLease(Shop.Order, 5));
        var other = shop.Through(mongo.Connect("other"));
        var next = new TestLease(Shop.Order, 6);

        using (var blocked = await other.BeginAsync())
            await other.Fence.GuardAsync(blocked, next).ShouldThrowAsync<MongoCommandException>();
        await paused.CommitTransactionAsync();
        await other.WriteAsync(next);

        (await shop.TokensAsync()).ShouldBe([5, 6]);
    }
}
