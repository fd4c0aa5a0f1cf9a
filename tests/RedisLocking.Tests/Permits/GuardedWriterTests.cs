using RedisLocking.Tests.Leases;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests Redis transactions that are guarded by a write lease.</summary>
[Tier.System]
public sealed class GuardedWriterTests(RedisServerFixture redis) : IAsyncLifetime
{
    private readonly string _prefix = Providers.NewPrefix();
    private ConnectionMultiplexer? _connection;

    private string WrittenKey => $"{_prefix}:written";

    public async ValueTask InitializeAsync() => _connection = await TransactionClient.ConnectAsync(redis.Server);

    public async ValueTask DisposeAsync() => await _connection!.CloseAsync();

    [Fact]
    public async Task Guarded_transaction_of_a_writer_executes_while_other_callers_wait()
    {
        await using var locks = Open();
        await using var others = Open();
        var writer = await locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await (await CreateGuardedAsync(writer)).ExecuteAsync().WithTestTimeout()).ShouldBeTrue();

        // Callers that start to wait after the guard don't abort the transaction.
        var transaction = await CreateGuardedAsync(writer);
        var waiting = others.ReadLock("catalog").AcquireAsync(TimeSpan.FromMinutes(5)).AsTask();
        (await others.WriteLock("catalog").TryAcquireAsync(TimeSpan.FromMilliseconds(300)).WithTestTimeout()).ShouldBeNull();
        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeTrue();

        // A transaction that is executed after the release is aborted.
        var lateTransaction = await CreateGuardedAsync(writer);
        await writer.ReleaseAsync();
        await using var reader = await waiting.WithTestTimeout();
        (await lateTransaction.ExecuteAsync().WithTestTimeout()).ShouldBeFalse();
        await Should.ThrowAsync<LockLostException>(() => CreateGuardedAsync(writer));
    }

    [Fact]
    public async Task Reader_can_guard_a_transaction_only_after_it_upgrades()
    {
        await using var locks = Open();
        await using var reader = await locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        (await Should.ThrowAsync<ArgumentException>(() => CreateGuardedAsync(reader))).Message.ShouldContain("multiple callers can hold the lock concurrently");

        await using var writer = await ((IReadWriteLease)reader).TryUpgradeAsync(TimeSpan.Zero).WithTestTimeout();

        (await (await CreateGuardedAsync(writer!)).ExecuteAsync().WithTestTimeout()).ShouldBeTrue();
    }

    private RedisLockProvider Open() => Providers.Open(redis.Server, options =>
    {
        options.KeyPrefix = _prefix;
        options.OperationDeadline = TimeSpan.FromSeconds(30);
    });

    private async Task<ITransaction> CreateGuardedAsync(ILockLease lease)
    {
        var transaction = _connection!.GetDatabase().CreateTransaction();
        await lease.GuardAsync(transaction).WithTestTimeout();
        _ = transaction.StringSetAsync(WrittenKey, lease.FencingToken.Value);
        return transaction;
    }
}
