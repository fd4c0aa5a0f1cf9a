using MongoDB.Bson;
using MongoDB.Driver;
using RedisLocking.MongoDB.Tests.Servers;
using RedisLocking.TestSupport;

namespace RedisLocking.MongoDB.Tests.Transactions;

public sealed class GuardTests(MongoFixture mongo)
{
    [Fact]
    public async Task Lease_can_write_until_a_newer_one_has_written()
    {
        var shop = await Shop.CreateAsync(mongo);

        // These tokens, just below 2^53, must be compared without a loss of precision.
        var first = new TestLease(Shop.Order, 9_007_199_254_740_990);
        var second = new TestLease(Shop.Order, 9_007_199_254_740_991);

        await shop.WriteAsync(first);
        await shop.WriteAsync(first);
        await shop.WriteAsync(second);

        (await shop.WriteAsync(first).ShouldThrowAsync<LockLostException>()).Message.ShouldContain("'lock_fence'");
        (await shop.ReadTokensAsync()).ShouldBe([9_007_199_254_740_990, 9_007_199_254_740_990, 9_007_199_254_740_991]);
    }

    [Fact]
    public async Task Same_token_from_another_lease_is_rejected()
    {
        var shop = await Shop.CreateAsync(mongo);
        await shop.WriteAsync(new TestLease(Shop.Order, 5, "$first"));

        await shop.WriteAsync(new TestLease(Shop.Order, 5, "$second")).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Similar_lock_names_have_separate_fences()
    {
        var shop = await Shop.CreateAsync(mongo);
        string[] names = ["anna", "Anna", "anna ", "ánna", "anna\0", "anna\0b", "$token", "$$ROOT", "a.b", new('x', LockName.MaxBytes)];

        // The tokens decrease, so a name that shared the fence of a previous name would be rejected.
        for (var index = 0; index < names.Length; index++)
            await shop.WriteAsync(new TestLease(names[index], 100 - index));

        foreach (var name in names)
            await shop.WriteAsync(new TestLease(name, 1)).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Lease_of_multiple_locks_is_recorded_for_all_of_them_or_for_none()
    {
        var shop = await Shop.CreateAsync(mongo);
        await shop.WriteAsync(new TestLease("b", 6));
        var both = new TestLease("a+b", 9) { Parts = [new TestLease("b", 5), new TestLease("shared", 9) { Parts = [new TestLease("a", 9)] }] };

        (await shop.WriteAsync(both).ShouldThrowAsync<LockLostException>()).Message.ShouldContain("lock 'b'");

        // The rejected lease recorded nothing for lock "a", so a lower token is still accepted.
        await shop.WriteAsync(new TestLease("a", 1));
        (await shop.ReadTokensAsync()).ShouldBe([1, 6]);
    }

    // The guard of a lease that has already written stores the same token, but must still lock the document.
    [Fact]
    public async Task Two_transactions_of_one_lease_neither_overlap_nor_abort_each_other()
    {
        var shop = await Shop.CreateAsync(mongo);
        var lease = new TestLease(Shop.Order, 5);
        await shop.WriteAsync(lease);
        using var first = await shop.BeginAsync(lease);
        using var second = await shop.BeginAsync();

        var conflict = await shop.Fence.GuardAsync(second, lease).ShouldThrowAsync<MongoCommandException>();

        conflict.HasErrorLabel("TransientTransactionError").ShouldBeTrue();
        await first.CommitTransactionAsync();
        (await shop.ReadTokensAsync()).ShouldBe([5, 5]);
    }

    [Fact]
    public async Task Transaction_that_read_before_a_previous_commit_is_retried()
    {
        var shop = await Shop.CreateAsync(mongo);
        var countPerAttempt = new List<long>();

        await shop.InTransactionAsync(async session =>
        {
            countPerAttempt.Add(await shop.Writes.CountDocumentsAsync(session, "{}"));

            // In the first attempt, the previous holder commits after this transaction has read.
            if (countPerAttempt.Count == 1)
                await shop.WriteAsync(new TestLease(Shop.Order, 5));
            await shop.Fence.GuardAsync(session, new TestLease(Shop.Order, 6));
        });

        countPerAttempt.ShouldBe([0, 1]);
    }

    [Fact]
    public async Task Concurrent_holders_commit_in_the_order_of_their_tokens()
    {
        var shop = await Shop.CreateAsync(mongo);

        await Task.WhenAll(Enumerable.Range(1, 8).Select(async token =>
        {
            var lease = new TestLease(Shop.Order, token);
            var rejection = await Record.ExceptionAsync(() => shop.InTransactionAsync(async session =>
            {
                await shop.Fence.GuardAsync(session, lease);
                var position = await shop.Writes.CountDocumentsAsync(session, "{}");
                await shop.Writes.InsertOneAsync(session, new BsonDocument { { "token", (long)token }, { "position", position } });
            }));
            rejection?.ShouldBeOfType<LockLostException>();
        }));

        var writes = await shop.Writes.Find("{}").Sort("{ token: 1 }").ToListAsync();
        writes.Select(write => write["position"].ToInt32()).ShouldBe(Enumerable.Range(0, writes.Count));
        writes[^1]["token"].AsInt64.ShouldBe(8);
    }

    [Fact]
    public async Task RaiseAsync_rejects_the_previous_holder_and_never_lowers_the_token()
    {
        var shop = await Shop.CreateAsync(mongo);
        var previous = new TestLease(Shop.Order, 5);
        using var open = await shop.BeginAsync(previous);

        await shop.Fence.RaiseAsync(Shop.Order, new(6)).WithTestTimeout();
        await shop.Fence.RaiseAsync(Shop.Order, new(4));

        await open.CommitTransactionAsync().ShouldThrowAsync<MongoCommandException>();
        await shop.WriteAsync(previous).ShouldThrowAsync<LockLostException>();
        await shop.WriteAsync(new TestLease(Shop.Order, 7));
    }

    [Fact]
    public async Task Guard_throws_for_a_session_without_a_transaction()
    {
        var shop = await Shop.CreateAsync(mongo);
        using var session = await mongo.Client.StartSessionAsync();

        (await shop.Fence.GuardAsync(session, new TestLease(Shop.Order, 5)).ShouldThrowAsync<ArgumentException>())
            .Message.ShouldContain("WithTransactionAsync");
    }

    [Theory]
    [InlineData("")]
    [InlineData("system.users")]
    [InlineData("a$b")]
    public void Invalid_collection_name_throws(string name) =>
        Should.Throw<ArgumentException>(() => new MongoFence(mongo.NewDatabase(), name)).ParamName.ShouldBe("collection");
}
