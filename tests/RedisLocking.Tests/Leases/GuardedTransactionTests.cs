using NSubstitute;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that a guarded Redis transaction executes while the lease holds the lock, and has no effect afterward.</summary>
[Tier.System]
public sealed class GuardedTransactionTests(RedisServerFixture redis) : IAsyncLifetime
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly string _prefix = Providers.NewPrefix();
    private ConnectionMultiplexer? _connection;

    private RedisServer Server => redis.Server;

    private IDatabase Database => _connection!.GetDatabase();

    private string Key => $"{_prefix}:{{order:42}}";

    private string WrittenKey => $"{_prefix}:written";

    public async ValueTask InitializeAsync() => _connection = await TransactionClient.ConnectAsync(Server);

    public async ValueTask DisposeAsync() => await _connection!.CloseAsync();

    [Fact]
    public async Task Guarded_transaction_executes_while_the_lease_is_valid()
    {
        await using var locks = Open();
        await using var lease = await AcquireAsync(locks);
        var transaction = await CreateGuardedAsync(lease);

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeTrue();

        (await GetWrittenValueAsync()).ShouldBe(lease.FencingToken.ToString());

        // The guard pins the lock, which appends "+" to its value.
        (await Server.CliAsync("GET", Key)).Text.ShouldBe(lease.LeaseId + "+");
        (await lease.ReleaseAsync()).ShouldBeTrue();
        (await Server.CliAsync("EXISTS", Key)).Number.ShouldBe(0);
    }

    [Fact]
    public async Task GuardAsync_rejects_a_transaction_on_another_logical_database()
    {
        await using var locks = Open();
        await using var lease = await AcquireAsync(locks);

        var exception = await Should.ThrowAsync<ArgumentException>(() => lease.GuardAsync(_connection!.GetDatabase(3).CreateTransaction()).WithTestTimeout());

        exception.Message.ShouldContain("in the logical database 0 of its server, and the transaction is in 3");
    }

    // A holder that blocked inside the client would delay the replies to all other calls.
    [Fact]
    public async Task GuardAsync_continuation_does_not_run_inside_the_Redis_client()
    {
        await using var locks = Open();
        await using var lease = await AcquireAsync(locks);
        var transaction = Database.CreateTransaction();

        // Run without a synchronization context, as in a service. The test's context would move the continuation to another thread anyway.
        var stackTrace = await Task.Run(async () =>
        {
            await lease.GuardAsync(transaction).ConfigureAwait(false);
            return Environment.StackTrace;
        }).WithTestTimeout();

        stackTrace.ShouldNotContain("StackExchange");
    }

    [Fact]
    public async Task Guarded_transaction_is_aborted_when_the_lock_key_was_deleted()
    {
        await using var locks = Open();
        await using var lease = await AcquireAsync(locks);
        var transaction = await CreateGuardedAsync(lease);

        await Server.CliAsync("DEL", Key);

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeFalse();
        (await GetWrittenValueAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Guarded_transaction_is_aborted_when_another_caller_holds_the_lock()
    {
        await using var locks = Open();
        await using var others = Open();
        await using var lease = await AcquireAsync(locks);
        var transaction = await CreateGuardedAsync(lease);
        await Server.CliAsync("DEL", Key);
        await using var next = await AcquireAsync(others);

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeFalse();

        (await GetWrittenValueAsync()).ShouldBeNull();
        (await ExecuteGuardedAsync(next)).ShouldBeTrue();
        (await GetWrittenValueAsync()).ShouldBe(next.FencingToken.ToString());
    }

    [Fact]
    public async Task GuardAsync_detects_a_lost_lock_and_signals_Lost()
    {
        await using var locks = Open();
        await using var lease = await AcquireAsync(locks);
        await Server.CliAsync("SET", Key, "v1/other/1/zzz/1");

        (await CreateGuardedAsync(lease).ShouldThrowAsync<LockLostException>()).Name.ShouldBe(lease.Name);

        lease.Lost.IsCancellationRequested.ShouldBeTrue();
        (await Server.CliAsync("GET", Key)).Text.ShouldBe("v1/other/1/zzz/1");
        await Server.CliAsync("DEL", Key);
    }

    [Fact]
    public async Task Released_lease_cannot_guard_a_transaction()
    {
        await using var locks = Open();
        var lease = await AcquireAsync(locks);
        var transaction = await CreateGuardedAsync(lease);
        await lease.ReleaseAsync();

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeFalse();
        await CreateGuardedAsync(lease).ShouldThrowAsync<LockLostException>();
    }

    [Fact]
    public async Task Waiters_that_arrive_before_or_after_the_guard_do_not_abort_the_transaction()
    {
        await using var locks = Open();
        await using var others = Open();
        await using var third = Open();
        await using var lease = await AcquireAsync(locks);
        using var cancellation = new CancellationTokenSource();
        var earlyWaiter = others.Mutex("order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();
        await Server.UntilQueuedAsync(Key);
        var transaction = await CreateGuardedAsync(lease);
        var lateWaiter = third.Mutex("order:42").AcquireAsync(LongWait, cancellation.Token).AsTask();
        await Server.UntilQueuedAsync(Key, entries: 2);

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeTrue();

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => earlyWaiter.WithTestTimeout());
        await Should.ThrowAsync<OperationCanceledException>(() => lateWaiter.WithTestTimeout());
    }

    [Fact]
    public async Task Every_guarded_transaction_executes_while_waiters_join_and_leave_the_queue()
    {
        await using var locks = Open();
        await using var others = Open();
        await using var lease = await AcquireAsync(locks);
        using var done = new CancellationTokenSource();
        var waitLoop = WaitRepeatedlyAsync(others, done.Token);

        for (var round = 0; round < 200; round++)
            (await ExecuteGuardedAsync(lease)).ShouldBeTrue($"round {round}");

        await done.CancelAsync();
        (await waitLoop.WithTestTimeout()).ShouldBeGreaterThan(0);
    }

    // The value in Redis identifies the process's lock entry, which can normally pass from lease to lease. A pinned entry must not be passed.
    [Fact]
    public async Task A_transaction_of_a_released_lease_is_not_executed_for_the_next_holder_in_the_same_process()
    {
        await using var locks = Open();
        var lease = await AcquireAsync(locks);
        var waiting = locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        var lateTransaction = await CreateGuardedAsync(lease);

        await lease.ReleaseAsync();
        await using var nextLease = await waiting.WithTestTimeout();

        nextLease.LeaseId.ShouldNotStartWith(lease.LeaseId);
        (await lateTransaction.ExecuteAsync().WithTestTimeout()).ShouldBeFalse();
        (await ExecuteGuardedAsync(nextLease)).ShouldBeTrue();
    }

    [Fact]
    public async Task Lease_that_was_passed_within_the_process_can_guard_a_transaction()
    {
        await using var locks = Open();
        var first = await AcquireAsync(locks);
        var waiting = locks.Mutex("order:42").AcquireAsync(LongWait).AsTask();
        await first.ReleaseAsync();
        await using var passed = await waiting.WithTestTimeout();
        passed.LeaseId.ShouldStartWith(first.LeaseId);

        (await ExecuteGuardedAsync(passed)).ShouldBeTrue();
    }

    [Fact]
    public async Task Guarded_transaction_executes_after_the_lease_is_renewed()
    {
        await using var locks = Open(TimeSpan.FromSeconds(3));
        await using var lease = await AcquireAsync(locks);
        var transaction = await CreateGuardedAsync(lease);
        var previousTtl = await GetTtlAsync();
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                var ttl = await GetTtlAsync();
                if (ttl > previousTtl)
                    return true;
                previousTtl = ttl;

                // If the key has expired instead, stop waiting and let the assertion below fail.
                return ttl < 0;
            },
            "the lease was renewed");

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task GuardAsync_does_not_extend_MaxHold()
    {
        await using var locks = Open();
        await using var lease = await locks.Mutex("order:42", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(2) })
            .AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        await Eventually.BecomesTrueAsync(
            async () =>
            {
                try
                {
                    await lease.GuardAsync(Database.CreateTransaction());
                    return false;
                }
                catch (LockLostException)
                {
                    return true;
                }
            },
            "the lease is lost because MaxHold elapsed");
    }

    [Fact]
    public async Task Composite_lease_guards_a_transaction_with_each_of_its_locks()
    {
        await using var locks = Open();
        await using var first = await AcquireAsync(locks);
        await using var other = await locks.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var both = Substitute.For<ILockLease>();
        both.Parts.Returns([first, other]);
        (await ExecuteGuardedAsync(both)).ShouldBeTrue();

        var transaction = await CreateGuardedAsync(both);
        await Server.CliAsync("DEL", $"{_prefix}:{{order:43}}");

        (await transaction.ExecuteAsync().WithTestTimeout()).ShouldBeFalse();
    }

    [Fact]
    public void GuardAsync_throws_for_a_lease_that_is_not_a_Redis_lease()
    {
        var lease = Substitute.For<ILockLease>();
        lease.Name.Returns(new LockName("order:42"));

        var exception = Should.Throw<ArgumentException>(() => { _ = lease.GuardAsync(Database.CreateTransaction()); });

        exception.ParamName.ShouldBe("lease");
        exception.Message.ShouldContain("order:42");
    }

    [Fact]
    public async Task GuardAsync_throws_LockUnavailableException_when_Redis_does_not_respond()
    {
        await using var server = await RedisServer.StartAsync();
        var time = new ManualTime();
        await using var peer = await Peer.OpenAsync(server, configure: options => options.Ttl = TimeSpan.FromHours(1), time: time);
        var lease = await AcquireAsync(peer.Locks);
        using var connection = await TransactionClient.ConnectAsync(server);
        var transaction = connection.GetDatabase().CreateTransaction();

        server.Pause();
        await time.AdvanceQuicklyUntilAsync(lease.GuardAsync(transaction).WithTestTimeout()).ShouldThrowAsync<LockUnavailableException>();
        server.Resume();

        lease.ThrowIfLost();
    }

    private RedisLockProvider Open(TimeSpan? ttl = null) => Providers.Open(Server, options =>
    {
        options.KeyPrefix = _prefix;
        options.OperationDeadline = TimeSpan.FromSeconds(30);
        options.Ttl = ttl ?? LeaseOptions.DefaultTtl;
        options.LocalPassBudget = TimeSpan.FromSeconds(1);
    });

    private static Task<ILockLease> AcquireAsync(RedisLockProvider locks) => locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    /// <summary>Creates a guarded transaction that writes the lease's fencing token to <see cref="WrittenKey"/> when it's executed.</summary>
    private async Task<ITransaction> CreateGuardedAsync(ILockLease lease)
    {
        var transaction = Database.CreateTransaction();
        await lease.GuardAsync(transaction).WithTestTimeout();
        _ = transaction.StringSetAsync(WrittenKey, lease.FencingToken.Value);
        return transaction;
    }

    private async Task<bool> ExecuteGuardedAsync(ILockLease lease)
    {
        var transaction = await CreateGuardedAsync(lease);
        return await transaction.ExecuteAsync().WithTestTimeout();
    }

    private async Task<string?> GetWrittenValueAsync() => (await Server.CliAsync("GET", WrittenKey)).Text;

    private async Task<long> GetTtlAsync() => (await Server.CliAsync("PTTL", Key)).Number;

    /// <summary>Repeatedly waits for the lock and times out, and returns the number of attempts.</summary>
    private static async Task<int> WaitRepeatedlyAsync(RedisLockProvider locks, CancellationToken done)
    {
        var attempts = 0;
        while (!done.IsCancellationRequested)
        {
            (await locks.Mutex("order:42").TryAcquireAsync(TimeSpan.FromMilliseconds(2), CancellationToken.None)).ShouldBeNull();
            attempts++;
        }

        return attempts;
    }
}
