using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Tests the store on servers that reject a key or a command while a script is running.</summary>
[Tier.Redis]
public sealed class RefusedKeyTests
{
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Transactions_go_without_the_flag_until_one_needs_it_and_each_is_made_once()
    {
        await using var redis = await VendorRedis.StartAsync(VendorRule.DeclaredKeysOnly);
        await using var store = Open(redis.ConnectionString);

        // These transactions share script calls. Only those that use a sequence access an undeclared key.
        await Task.WhenAll(Enumerable.Range(0, 60).Select(number => number % 10 == 9
            ? store.Txn().Then(Op.Next("invoice"), Op.Put("counter", number)).CommitAsync().AsTask()
            : store.Txn().Then(Op.Put("counter", number)).CommitAsync().AsTask()));

        var counter = (await store.GetAsync<int>("counter"))!;
        (counter.Version - counter.CreateRevision + 1).ShouldBe(60);
        (await store.Sequence("invoice").NextAsync()).First.ShouldBe(7);
    }

    [Fact]
    [Tier.System]
    public async Task No_call_of_a_batch_sees_an_ended_entry_because_the_first_was_refused_its_removal()
    {
        await using var redis = await VendorRedis.StartAsync(VendorRule.DeclaredKeysOnly);
        await using var writer = Open(redis.ConnectionString);
        await using var reader = Open(redis.ConnectionString);
        await reader.GetAsync<int>("code");
        await writer.PutAsync("code", 1, Lifetime.Of(TimeSpan.FromMilliseconds(1)));
        await Task.Delay(20);

        (await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => reader.GetAsync<int>("code").AsTask()))).ShouldAllBe(entry => entry == null);
    }

    [Fact]
    public async Task A_lease_that_cannot_be_read_is_not_taken_for_an_ended_one()
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await using var store = Open(redis.Server.ConnectionString);
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = Generous });
        await using var permit = await locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero);
        await redis.AllowOnlyAsync(["~*", "&*", "+@all", "-zscore"]);

        var refused = await Should.ThrowAsync<StoreUnavailableException>(
            async () => await store.Txn().If(permit.IsHeld()).Then(Op.Put("sent", 1)).CommitAsync());

        refused.Message.ShouldContain("lacks a permission");
        await redis.AllowOnlyAsync(["~*", "&*", "+@all"]);
    }

    [Fact]
    public async Task A_look_at_the_leases_of_others_goes_on_only_after_a_failure_that_others_can_make_up_for()
    {
        await using var server = await RedisServer.StartAsync();
        await using var store = Open(server.ConnectionString);
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = server.ConnectionString, OperationDeadline = Generous });
        await using var lease = await locks.Mutex("node").AcquireAsync(TimeSpan.Zero);
        await store.PutAsync("address", 1, Lifetime.Of(lease));
        await using var proxy = TcpProxy.Start(server.Port, new RequestRewriter("redis.call('MGET', lock)[1]", "error('refused by the shard')"));
        await using var refused = Open(proxy.Endpoint);
        await server.CliAsync("SCRIPT", "FLUSH");

        (await Should.ThrowAsync<StoreUnavailableException>(async () => await refused.GetAsync<int>("other"))).Message.ShouldContain("refused by the shard");
    }

    private static RedisVersionedStore Open(string connectionString) =>
        new(new RedisStoreOptions { ConnectionString = connectionString, OperationDeadline = Generous });
}
