using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Calls;

/// <summary>Tests the store on servers that reject a key or a command while a script is running.</summary>
[Tier.Redis]
public sealed class RejectedKeyTests
{
    private static readonly TimeSpan LongDeadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Undeclared_keys_flag_is_added_on_demand_and_each_transaction_is_applied_once()
    {
        await using var redis = await VendorRedis.StartAsync(VendorRule.DeclaredKeysOnly);
        await using var store = CreateStore(redis.ConnectionString);

        // These transactions share script calls. Only those that use a sequence access an undeclared key.
        var commits = Enumerable.Range(0, 60).Select(number =>
        {
            var usesSequence = number % 10 == 9;
            IOp[] operations = usesSequence ? [Op.Next("invoice"), Op.Put("counter", number)] : [Op.Put("counter", number)];
            return store.Txn().Then(operations).CommitAsync().AsTask();
        });
        await Task.WhenAll(commits);

        var counter = (await store.GetAsync<int>("counter"))!;
        var changeCount = counter.Version - counter.CreateRevision + 1;
        changeCount.ShouldBe(60);
        (await store.Sequence("invoice").NextAsync()).First.ShouldBe(7, "six of the transactions allocated a number");
    }

    [Fact]
    [Tier.System]
    public async Task No_call_in_a_batch_reads_an_expired_entry_after_its_removal_was_rejected()
    {
        await using var redis = await VendorRedis.StartAsync(VendorRule.DeclaredKeysOnly);
        await using var writer = CreateStore(redis.ConnectionString);
        await using var reader = CreateStore(redis.ConnectionString);

        // Connect the reader before the entry is written.
        await reader.GetAsync<int>("code");
        await writer.PutAsync("code", 1, Lifetime.Of(TimeSpan.FromMilliseconds(1)));

        // Let the entry expire without a call that would remove it.
        await Task.Delay(20);

        var reads = Enumerable.Range(0, 40).Select(_ => reader.GetAsync<int>("code").AsTask());
        (await Task.WhenAll(reads)).ShouldAllBe(entry => entry == null);
    }

    [Fact]
    public async Task Unreadable_lease_is_not_treated_as_expired()
    {
        await using var redis = await RestrictedRedis.StartAsync();
        await using var store = CreateStore(redis.Server.ConnectionString);
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = redis.Server.ConnectionString, OperationDeadline = LongDeadline });
        await using var permit = await locks.Semaphore("smtp", 2).AcquireAsync(TimeSpan.Zero);
        await redis.AllowOnlyAsync(["~*", "&*", "+@all", "-zscore"]);

        var exception = await Should.ThrowAsync<StoreUnavailableException>(
            async () => await store.Txn().If(permit.IsHeld()).Then(Op.Put("sent", 1)).CommitAsync());

        exception.Message.ShouldContain("lacks a permission");
        await redis.AllowOnlyAsync(["~*", "&*", "+@all"]);
    }

    [Fact]
    public async Task Script_error_while_checking_the_leases_of_other_entries_fails_the_call()
    {
        await using var server = await RedisServer.StartAsync();
        await using var store = CreateStore(server.ConnectionString);
        await using var locks = new RedisLockProvider(new RedisLockOptions { ConnectionString = server.ConnectionString, OperationDeadline = LongDeadline });
        await using var lease = await locks.Mutex("node").AcquireAsync(TimeSpan.Zero);
        await store.PutAsync("address", 1, Lifetime.Of(lease));

        // The proxy replaces the lease check in the script's source with an error. Flushing the script cache makes the store send that source.
        await using var proxy = TcpProxy.Start(server.Port, new RequestRewriter("redis.call('MGET', lock)[1]", "error('rejected by the shard')"));
        await using var proxiedStore = CreateStore(proxy.Endpoint);
        await server.CliAsync("SCRIPT", "FLUSH");

        (await Should.ThrowAsync<StoreUnavailableException>(async () => await proxiedStore.GetAsync<int>("other")))
            .Message.ShouldContain("rejected by the shard");
    }

    private static RedisVersionedStore CreateStore(string connectionString) =>
        new(new RedisStoreOptions { ConnectionString = connectionString, OperationDeadline = LongDeadline });
}
