using RedisLocking.Tests.Leases;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Sessions;

/// <summary>Tests Redis transactions that are guarded by a session's lease.</summary>
[Tier.System]
public sealed class GuardedSessionTests(RedisServerFixture redis) : IAsyncLifetime
{
    private static readonly TimeSpan LongDuration = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();
    private ConnectionMultiplexer _connection = null!;
    private RedisLockProvider _locks = null!;
    private RedisLockProvider _others = null!;
    private ILockSession _session = null!;

    private RedisServer Server => redis.Server;

    public async ValueTask InitializeAsync()
    {
        _connection = await TransactionClient.ConnectAsync(Server);
        _locks = Providers.Open(Server, options => options.KeyPrefix = _prefix);
        _others = Providers.Open(Server, options => options.KeyPrefix = _prefix);
        _session = await _locks.OpenSessionAsync(LongDuration).AsTask().WithTestTimeout();
    }

    public async ValueTask DisposeAsync()
    {
        await _session.DisposeAsync();
        await _locks.DisposeAsync();
        await _others.DisposeAsync();
        await _connection.CloseAsync();
    }

    [Fact]
    public async Task Guarded_transaction_executes_while_the_session_is_open()
    {
        await using var lease = await _session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var transaction = _connection.GetDatabase().CreateTransaction();
        _ = transaction.StringSetAsync($"{_prefix}:written", "1");
        await lease.GuardAsync(transaction).WithTestTimeout();

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Guarded_transaction_is_aborted_when_the_session_is_lost_and_another_caller_acquires_the_lock()
    {
        await using var lease = await _session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var transaction = _connection.GetDatabase().CreateTransaction();
        _ = transaction.StringSetAsync($"{_prefix}:written", "1");
        await lease.GuardAsync(transaction).WithTestTimeout();

        await Server.DeleteSessionAsync(_prefix);
        await using var next = await _others.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeFalse();
        (await Server.CliAsync("EXISTS", $"{_prefix}:written")).Number.ShouldBe(0);
    }

    [Fact]
    public async Task GuardAsync_throws_for_an_expired_session_even_if_the_lock_is_still_free()
    {
        await using var lease = await _session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        await Server.DeleteSessionAsync(_prefix);

        await Should.ThrowAsync<LockLostException>(() => lease.GuardAsync(_connection.GetDatabase().CreateTransaction()).WithTestTimeout());
    }
}
